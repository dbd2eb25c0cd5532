package migrate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	operators "k8s.io/apimachinery/pkg/selection"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/foreign"
	"github.com/kick-dev/kick/internal/core/policy"
)

// Consumed are the sources that a Pod template refers to, and the SecretProviderClasses of its volumes.
func Consumed(spec *corev1.PodSpec) []deps.Source {
	var consumed []deps.Source
	for _, reference := range deps.Extract(spec) {
		consumed = append(consumed, reference.Source)
	}
	for i := range spec.Volumes {
		if driver := spec.Volumes[i].CSI; driver != nil && driver.VolumeAttributes["secretProviderClass"] != "" {
			class := deps.Source{Kind: v1alpha1.SecretProviderClass, Name: driver.VolumeAttributes["secretProviderClass"]}
			consumed = append(consumed, class)
		}
	}
	return consumed
}

// unconsumed lists the sources that an annotation names but the Pod template does not consume. If no visible source matches, it
// returns the pattern itself.
func (p place) unconsumed(w Workload, r *Reloader, kind v1alpha1.SourceKind, name foreign.Pattern) []string {
	found := slices.ContainsFunc(w.Consumes, func(s deps.Source) bool { return s.Kind == kind && name.Matches(s.Name) })
	var names []string
	for source, seen := range p.sources {
		if source.Kind != kind || !name.Matches(source.Name) {
			continue
		}
		found = true
		if !slices.Contains(w.Consumes, source) && !r.skips(kind, seen, true) {
			names = append(names, source.Name)
		}
	}
	if !found {
		return []string{name.Text}
	}
	return names
}

// operatorsOf maps parsed operators to the operators of a LabelSelector.
var operatorsOf = map[operators.Operator]metav1.LabelSelectorOperator{
	operators.Equals: metav1.LabelSelectorOpIn, operators.DoubleEquals: metav1.LabelSelectorOpIn, operators.In: metav1.LabelSelectorOpIn,
	operators.NotEquals: metav1.LabelSelectorOpNotIn, operators.NotIn: metav1.LabelSelectorOpNotIn,
	operators.Exists: metav1.LabelSelectorOpExists, operators.DoesNotExist: metav1.LabelSelectorOpDoesNotExist,
}

// labelSelector converts a parsed selector, returning nil if it selects everything. It returns false for an operator that a
// LabelSelector lacks.
func labelSelector(selector labels.Selector) (*metav1.LabelSelector, bool) {
	if selector == nil || selector.Empty() {
		return nil, true
	}
	written := &metav1.LabelSelector{}
	requirements, _ := selector.Requirements()
	for _, r := range requirements {
		operator, known := operatorsOf[r.Operator()]
		if !known {
			return nil, false
		}
		written.MatchExpressions = append(written.MatchExpressions, metav1.LabelSelectorRequirement{
			Key: r.Key(), Operator: operator, Values: r.Values().List(),
		})
	}
	return written, true
}

// leaveOut returns the commands that make KICK ignore the sources that Reloader ignores. It skips a source for which another
// tool still restarts a workload.
func (p place) leaveOut(covered []verdict, said *gaps) []string {
	var commands []string
	for _, kind := range source.Kinds() {
		if !slices.ContainsFunc(covered, func(v verdict) bool { return v.by == nil || v.by.watches(kind) }) {
			kinds := strings.ToLower(string(kind)) + "s"
			commands = append(commands, fmt.Sprintf("kubectl label %s --all -n %s %s=true", kinds, p.name, policy.IgnoreLabel))
		}
	}
	for _, key := range slices.SortedFunc(maps.Keys(p.sources), deps.Source.Compare) {
		source := p.sources[key]
		name := strings.ToLower(string(source.Kind)) + "/" + source.Name
		ignored, needed := false, false
		for _, v := range covered {
			value := ""
			if v.by != nil {
				value = source.Annotations[v.by.Ignore]
			}
			ignored = ignored || value == "true"
			needed = needed || value != "true" && slices.Contains(v.reads, key)
			if complaint := foreign.OnlyTrue(value); complaint != "" {
				said.add(name, v.by.Ignore+": "+complaint)
			}
		}
		switch {
		case ignored && needed:
			said.add(name, "Reloader ignores it, and Wave restarts a workload for it: KICK restarts whatever reads it")
		case ignored && source.Labels[policy.IgnoreLabel] != "true":
			commands = append(commands, fmt.Sprintf("kubectl label %s -n %s %s=true", name, p.name, policy.IgnoreLabel))
		}
	}
	slices.Sort(commands)
	return commands
}

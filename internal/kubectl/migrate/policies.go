package migrate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/shape"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// terms are the settings that the workloads of one policy share.
type terms struct {
	// rest is true if the policy selects every workload that is not excluded.
	rest bool
	// pause is how long changes are collected.
	pause time.Duration
	// sources is the dependency selector as text, empty for all sources.
	sources string
}

// compare sorts the catch-all terms last, so that their policy can exclude the workloads of the others.
func (t terms) compare(other terms) int {
	if t.rest != other.rest {
		if t.rest {
			return 1
		}
		return -1
	}
	return cmp.Or(cmp.Compare(t.pause, other.pause), cmp.Compare(t.sources, other.sources))
}

// cover makes a policy for each group of workloads, and the commands to run before applying them.
func (p place) cover(groups map[terms][]Workload, all []Workload) (made []Policy, commands []string) {
	selection := selection{namespace: p.name, given: map[string]string{}}
	for _, agreed := range slices.SortedFunc(maps.Keys(groups), terms.compare) {
		chosen := groups[agreed]
		var covers []string
		for _, w := range chosen {
			covers = append(covers, w.String())
		}
		others := slices.DeleteFunc(slices.Clone(all), func(w Workload) bool {
			return !w.restartable() || slices.Contains(covers, w.String())
		})
		object := agreed.policy(p.name)
		if agreed.rest {
			object.Spec.Discovery.WorkloadSelector = selection.allBut(others, chosen)
		} else {
			object.Spec.Discovery.WorkloadSelector = selection.only(agreed.mark(), chosen, others)
		}
		object.Name = nameFor(object, made, p.policies)
		made = append(made, Policy{Object: object, Covers: covers})
	}
	slices.SortFunc(made, func(a, b Policy) int { return cmp.Compare(a.Object.Name, b.Object.Name) })
	return made, selection.commands
}

// policy without the selector of workloads.
func (t terms) policy(namespace string) *v1alpha1.KickPolicy {
	object := &v1alpha1.KickPolicy{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "KickPolicy"},
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "reload"},
	}
	if t.pause > 0 {
		object.Name += "-" + t.mark()
		// The wait ends one pause after the first change, whatever comes in between.
		object.Spec.Restart.QuietPeriod = &v1alpha1.Duration{Duration: t.pause}
		object.Spec.Restart.MaxQuiet = &v1alpha1.Duration{Duration: t.pause}
	}
	if selector, err := labels.Parse(t.sources); err == nil {
		object.Spec.Discovery.DependencySelector, _ = labelSelector(selector)
	}
	return object
}

// mark is the value of ManagedLabel for workloads with these terms.
func (t terms) mark() string {
	if t.pause == 0 {
		return "true"
	}
	return "after-" + text.Duration(t.pause)
}

// nameFor finds a free name for a policy. It reuses the name of an existing policy only if the specs are equal, because
// replacing that policy would lose its selector or windows.
func nameFor(object *v1alpha1.KickPolicy, made []Policy, existing []v1alpha1.KickPolicy) string {
	return firstFree(object.Name, func(name string) bool {
		return slices.ContainsFunc(made, func(p Policy) bool { return p.Object.Name == name }) ||
			slices.ContainsFunc(existing, func(p v1alpha1.KickPolicy) bool { return p.Name == name && !stores(object, p.Spec) })
	})
}

// firstFree returns the first of base, base-2, base-3 and so on that is not taken.
func firstFree(base string, taken func(string) bool) string {
	name := base
	for n := 2; taken(name); n++ {
		name = fmt.Sprintf("%s-%d", base, n)
	}
	return name
}

// stores reports whether a policy has this spec once the API server has stored it, with all defaults.
func stores(object *v1alpha1.KickPolicy, spec v1alpha1.KickPolicySpec) bool {
	schema, err := shape.Of("KickPolicy")
	if err != nil {
		return false
	}
	written, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	if err != nil || len(schema.Check(context.Background(), written)) > 0 {
		return false
	}
	var stored v1alpha1.KickPolicy
	err = runtime.DefaultUnstructuredConverter.FromUnstructured(written, &stored)
	return err == nil && equality.Semantic.DeepEqual(stored.Spec, spec)
}

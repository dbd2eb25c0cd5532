package policy

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func parseCluster(object *v1alpha1.ClusterKickPolicy) (Policy, field.ErrorList) {
	parsed, faults := parseTerms(v1alpha1.KindClusterPolicy+"/"+object.Name, object.Terms())
	parsed.Cluster, parsed.OnlyRestrains = true, object.Spec.Discovery == nil
	var more field.ErrorList
	if parsed.namespaces, more = parseSelector(&object.Spec.NamespaceSelector, field.NewPath("spec", "namespaceSelector")); len(more) > 0 {
		parsed.SelectorsValid, parsed.namespaces = false, labels.Nothing()
	}
	return parsed, append(more, faults...)
}

// SelectsNamespace reports whether a cluster policy applies in a namespace with these labels.
func (p Policy) SelectsNamespace(namespace labels.Labels) bool {
	return p.namespaces.Matches(namespace)
}

// Reference names the policy with its kind, as kubectl accepts it.
func (p Policy) Reference() string {
	if p.Cluster {
		return p.Name
	}
	return v1alpha1.KindPolicy + "/" + p.Name
}

// Title names the policy with its kind, within a sentence.
func (p Policy) Title() string { return strings.Replace(p.Reference(), "/", " ", 1) }

// Reaches reports whether the policy manages a workload with these labels, or restrains it while one of the others manages it.
func (p Policy) Reaches(workload labels.Labels, others []Policy) bool {
	manages := func(q Policy) bool { return !q.OnlyRestrains && q.SelectsWorkload(workload) }
	return manages(p) || p.OnlyRestrains && slices.ContainsFunc(others, manages)
}

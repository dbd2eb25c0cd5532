package migrate

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// foldIntoOne replaces the policies of all ordinary namespaces by one cluster policy, which also covers future namespaces.
// A namespace with exceptions keeps its own policies.
func (m *Migration) foldIntoOne(c Cluster, workloads map[string][]Workload) {
	r := &c.Reloaders[0]
	namespaces, expressible := labelSelector(r.namespaces)
	if !expressible {
		return
	}
	ordinary, excluded := terms{rest: true, sources: r.sourceSelector()}, slices.Clone(r.IgnoredNamespaces)
	folded := map[string]bool{}
	for name, all := range workloads {
		here := c.namespace(name)
		if name == c.Reserved || here.labelled && r.SelectsNamespaces() && !r.namespaces.Matches(here.labels) {
			continue
		}
		folded[name] = !slices.ContainsFunc(all, func(w Workload) bool { return w.restartable() && here.judge(w).terms != ordinary })
		if !folded[name] {
			excluded = append(excluded, name)
		}
	}
	m.dropPolicies(folded)
	m.Everywhere = &v1alpha1.ClusterKickPolicy{Spec: v1alpha1.ClusterKickPolicySpec{
		NamespaceSelector: except(namespaces, excluded), Discovery: &ordinary.policy("").Spec.Discovery,
	}}
	m.Everywhere.Name = freeName(c.ClusterPolicies)
}

func (m *Migration) dropPolicies(of map[string]bool) {
	for i := range m.Plans {
		if of[m.Plans[i].Namespace] {
			m.Plans[i].Policies = nil
		}
	}
	m.Plans = slices.DeleteFunc(m.Plans, func(p Plan) bool { return len(p.Policies)+len(p.Labels)+len(p.Gaps) == 0 })
}

// except narrows a selector of namespaces, which is nil for all.
func except(selector *metav1.LabelSelector, names []string) metav1.LabelSelector {
	narrowed := *cmp.Or(selector, &metav1.LabelSelector{})
	if slices.Sort(names); len(names) > 0 {
		notIn := requirement(corev1.LabelMetadataName, metav1.LabelSelectorOpNotIn, slices.Compact(names))
		narrowed.MatchExpressions = append(narrowed.MatchExpressions, notIn.MatchExpressions...)
	}
	return narrowed
}

// freeName never names an existing policy, which would lose its windows.
func freeName(existing []v1alpha1.ClusterKickPolicy) string {
	return firstFree("reload", func(name string) bool {
		return slices.ContainsFunc(existing, func(p v1alpha1.ClusterKickPolicy) bool { return p.Name == name })
	})
}

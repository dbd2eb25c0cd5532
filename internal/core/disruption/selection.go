package disruption

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// A budget can select a label that Pods get after their start, such as the role of a database member. The Pod template does not show it.

// MaySelect reports whether the budget can select a Pod of a workload. A Pod cannot change the labels of its workload's selector, which may
// be nil, without leaving the workload.
func (b Budget) MaySelect(ofWorkload *metav1.LabelSelector) bool {
	requirements, selectsAny := b.Selector.Requirements()
	if !selectsAny || ofWorkload == nil {
		return selectsAny
	}
	fixed := labels.Set(ofWorkload.MatchLabels)
	return !slices.ContainsFunc(requirements, func(r labels.Requirement) bool { return fixed.Has(r.Key()) && !r.Matches(fixed) })
}

// Selection finds the budgets that select some Pods.
type Selection struct {
	Candidates []Budget
	// Names are those of the candidates that select one of the added Pods.
	Names []string
}

// Add checks the labels of a Pod.
func (s *Selection) Add(pod *corev1.Pod) {
	for _, budget := range s.Candidates {
		if !slices.Contains(s.Names, budget.Name) && budget.Selector.Matches(labels.Set(pod.Labels)) {
			s.Names = append(s.Names, budget.Name)
		}
	}
}

package migrate

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/kick-dev/kick/internal/core/gitops"
)

// ManagedLabel (Label): lets a policy from a [migration](migration.md) select workloads that no existing label distinguishes.
// On: Workload.
// Set by: You.
const ManagedLabel = "kick.dev/managed"

// commonKeys are the labels to try for a selector, in order. The first comes from an earlier migration.
var commonKeys = []string{
	ManagedLabel, "app.kubernetes.io/name", "app", "k8s-app", "app.kubernetes.io/instance", "app.kubernetes.io/component", "name",
}

// selectorBuilder finds selectors that tell the workloads of one namespace apart.
type selectorBuilder struct {
	namespace string
	// plannedLabels holds the planned value of ManagedLabel for each workload. commands sets these labels.
	plannedLabels map[string]string
	commands      []string
}

// selectOnly selects the given workloads and none of the others. If no label distinguishes them, they get ManagedLabel with labelValue.
func (s *selectorBuilder) selectOnly(labelValue string, selected, others []Workload) metav1.LabelSelector {
	if len(others) == 0 {
		return metav1.LabelSelector{}
	}
	key, values := distinguishingLabel(selected, others)
	if key == "" {
		key = ManagedLabel
		values = s.planLabels(s.unusedLabelValue(labelValue, others), selected)
	}
	if len(values) == 1 {
		return metav1.LabelSelector{MatchLabels: map[string]string{key: values[0]}}
	}
	return requirement(key, metav1.LabelSelectorOpIn, values)
}

// selectAllExcept selects the given workloads and all future workloads, but none of the others.
func (s *selectorBuilder) selectAllExcept(others, selected []Workload) metav1.LabelSelector {
	if len(others) == 0 {
		return metav1.LabelSelector{}
	}
	key, values := distinguishingLabel(others, selected)
	if key == "" {
		key = ManagedLabel
		values = s.planLabels(s.unusedLabelValue("false", selected), others)
	}
	return requirement(key, metav1.LabelSelectorOpNotIn, values)
}

func requirement(key string, operator metav1.LabelSelectorOperator, values []string) metav1.LabelSelector {
	return metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{{Key: key, Operator: operator, Values: values}}}
}

// distinguishingLabel finds a label that all of the workloads have, with values that none of the others has.
func distinguishingLabel(workloads, others []Workload) (key string, values []string) {
	for _, key := range commonKeys {
		if values := valuesOf(key, workloads); len(values) > 0 && !slices.ContainsFunc(others, func(w Workload) bool {
			value, labelled := w.Labels[key]
			return labelled && slices.Contains(values, value)
		}) {
			return key, values
		}
	}
	return "", nil
}

// valuesOf returns the values of a label, nil if some workload lacks it.
func valuesOf(key string, workloads []Workload) []string {
	values := sets.New[string]()
	for _, w := range workloads {
		if !has(w.Labels, key) {
			return nil
		}
		values.Insert(w.Labels[key])
	}
	return sets.List(values)
}

// unusedLabelValue returns a value of ManagedLabel that none of the workloads has or will get.
func (s *selectorBuilder) unusedLabelValue(labelValue string, workloads []Workload) string {
	return firstFree(labelValue, func(value string) bool {
		return slices.ContainsFunc(workloads, func(w Workload) bool {
			return w.Labels[ManagedLabel] == value || s.plannedLabels[w.String()] == value
		})
	})
}

// planLabels plans ManagedLabel for the workloads that have no planned value yet, and returns the values of all of them.
func (s *selectorBuilder) planLabels(labelValue string, workloads []Workload) []string {
	values := sets.New[string]()
	for _, w := range workloads {
		if !has(s.plannedLabels, w.String()) {
			s.plannedLabels[w.String()] = labelValue
			command := gitops.LabelCommand(w.String(), s.namespace, w.Labels, ManagedLabel+"="+labelValue)
			if old, labelled := w.Labels[ManagedLabel]; labelled && old != labelValue {
				command += " --overwrite"
			}
			s.commands = append(s.commands, command)
		}
		values.Insert(s.plannedLabels[w.String()])
	}
	return sets.List(values)
}

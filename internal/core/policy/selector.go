package policy

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	metav1validation "k8s.io/apimachinery/pkg/apis/meta/v1/validation"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// matcher is a parsed selector.
type matcher interface {
	Matches(labels.Labels) bool
}

// selector matches like a labels.Selector, in a time that hardly depends on its size. A policy that was stored before the CRD had limits
// may contain 100,000 values or requirements, and the webhook times out after two seconds.
type selector struct {
	byKey map[string]*keyRequirement
	// required counts the keys that have to exist.
	required int
}

// keyRequirement combines all requirements of a selector for one label key.
type keyRequirement struct {
	required, forbidden bool
	// in applies if it is not nil. Both lists are sorted.
	in, notIn []string
}

func parseSelector(labelSelector *metav1.LabelSelector, path *field.Path) (matcher, field.ErrorList) {
	errs := metav1validation.ValidateLabelSelector(labelSelector, metav1validation.LabelSelectorValidationOptions{}, path)
	if len(errs) > 0 {
		return nil, errs
	}
	s := &selector{byKey: map[string]*keyRequirement{}}
	for key, value := range labelSelector.MatchLabels {
		s.add(key, metav1.LabelSelectorOpIn, []string{value})
	}
	for _, expression := range labelSelector.MatchExpressions {
		s.add(expression.Key, expression.Operator, expression.Values)
	}
	for _, r := range s.byKey {
		slices.Sort(r.notIn)
		if r.required {
			s.required++
		}
	}
	return s, nil
}

func (s *selector) add(key string, operator metav1.LabelSelectorOperator, values []string) {
	r := s.byKey[key]
	if r == nil {
		r = &keyRequirement{}
		s.byKey[key] = r
	}
	switch operator {
	case metav1.LabelSelectorOpIn:
		intersection := slices.DeleteFunc(slices.Clone(values), func(value string) bool {
			return r.in != nil && !containsSorted(r.in, value)
		})
		slices.Sort(intersection)
		r.required = true
		r.in = intersection
	case metav1.LabelSelectorOpNotIn:
		r.notIn = append(r.notIn, values...)
	case metav1.LabelSelectorOpExists:
		r.required = true
	case metav1.LabelSelectorOpDoesNotExist:
		r.forbidden = true
	}
}

// Matches iterates over the labels or over the requirements, whichever are fewer.
func (s *selector) Matches(given labels.Labels) bool {
	if set, ok := given.(labels.Set); ok && len(set) < len(s.byKey) {
		return s.matchesSet(set)
	}
	for key, r := range s.byKey {
		value, exists := given.Lookup(key)
		if exists && !r.matches(value) {
			return false
		}
		if !exists && r.required {
			return false
		}
	}
	return true
}

func (s *selector) matchesSet(set labels.Set) bool {
	missing := s.required
	for key, value := range set {
		switch r := s.byKey[key]; {
		case r == nil:
		case !r.matches(value):
			return false
		case r.required:
			missing--
		}
	}
	return missing == 0
}

func (r *keyRequirement) matches(value string) bool {
	if r.forbidden || containsSorted(r.notIn, value) {
		return false
	}
	return r.in == nil || containsSorted(r.in, value)
}

func containsSorted(sorted []string, value string) bool {
	_, found := slices.BinarySearch(sorted, value)
	return found
}

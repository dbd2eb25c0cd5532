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

// selector matches as a labels.Selector does, in a time that hardly depends on its size. A policy that was stored before there were
// limits may hold 100,000 values or terms, and the guard has two seconds.
type selector struct {
	byKey map[string]*keyRequirement
	// required counts the keys that have to exist.
	required int
}

// keyRequirement is all that the terms of a selector ask of one label.
type keyRequirement struct {
	required, forbidden bool
	// in applies if it is not nil. Both lists are sorted.
	in, notIn []string
}

func parseSelector(written *metav1.LabelSelector, path *field.Path) (matcher, field.ErrorList) {
	errs := metav1validation.ValidateLabelSelector(written, metav1validation.LabelSelectorValidationOptions{}, path)
	if len(errs) > 0 {
		return nil, errs
	}
	s := &selector{byKey: map[string]*keyRequirement{}}
	for key, value := range written.MatchLabels {
		s.add(key, metav1.LabelSelectorOpIn, []string{value})
	}
	for _, term := range written.MatchExpressions {
		s.add(term.Key, term.Operator, term.Values)
	}
	for _, d := range s.byKey {
		if slices.Sort(d.notIn); d.required {
			s.required++
		}
	}
	return s, nil
}

func (s *selector) add(key string, operator metav1.LabelSelectorOperator, values []string) {
	d := s.byKey[key]
	if d == nil {
		d = &keyRequirement{}
		s.byKey[key] = d
	}
	switch operator {
	case metav1.LabelSelectorOpIn:
		only := slices.DeleteFunc(slices.Clone(values), func(value string) bool { return d.in != nil && !containsSorted(d.in, value) })
		slices.Sort(only)
		d.required = true
		d.in = only
	case metav1.LabelSelectorOpNotIn:
		d.notIn = append(d.notIn, values...)
	case metav1.LabelSelectorOpExists:
		d.required = true
	case metav1.LabelSelectorOpDoesNotExist:
		d.forbidden = true
	}
}

// Matches goes through the labels or through the demands, whichever are fewer.
func (s *selector) Matches(given labels.Labels) bool {
	if set, is := given.(labels.Set); is && len(set) < len(s.byKey) {
		return s.matchesSet(set)
	}
	for key, d := range s.byKey {
		if value, exists := given.Lookup(key); exists && !d.matches(value) || !exists && d.required {
			return false
		}
	}
	return true
}

func (s *selector) matchesSet(set labels.Set) bool {
	missing := s.required
	for key, value := range set {
		switch d := s.byKey[key]; {
		case d == nil:
		case !d.matches(value):
			return false
		case d.required:
			missing--
		}
	}
	return missing == 0
}

func (d *keyRequirement) matches(value string) bool {
	return !d.forbidden && (d.in == nil || containsSorted(d.in, value)) && !containsSorted(d.notIn, value)
}

func containsSorted(sorted []string, value string) bool {
	_, found := slices.BinarySearch(sorted, value)
	return found
}

package main

import (
	"fmt"
	"math"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	"github.com/kick-dev/kick/hack/internal/markdown"
)

// standardType names a type that the pages explain once, or not at all. It is empty for other types.
func standardType(s schema) string {
	_, isSelector := s.Properties["matchExpressions"]
	_, isCondition := s.Properties["lastTransitionTime"]
	switch {
	case isSelector:
		return "label selector"
	case isCondition:
		return "condition"
	case s.Format == "date-time":
		return "timestamp"
	case slices.ContainsFunc(rulesOf(s), isDurationRule):
		return "duration"
	default:
		return ""
	}
}

// rulesOf returns the CEL rules of a field and of its Go type.
func rulesOf(s schema) []apiextensionsv1.ValidationRule {
	rules := slices.Clone(s.XValidations)
	for _, part := range s.AllOf {
		rules = append(rules, part.XValidations...)
	}
	return rules
}

func isDurationRule(rule apiextensionsv1.ValidationRule) bool {
	return strings.HasPrefix(rule.Message, "write numbers with the units")
}

// describeType gives the type with its allowed values and limits.
func describeType(s schema) string {
	if standard := standardType(s); standard != "" {
		return standard
	}
	switch {
	case len(s.Enum) > 0:
		values := make([]string, len(s.Enum))
		for i, value := range s.Enum {
			values[i] = plain(value)
		}
		return markdown.Code(values...)
	case s.Items != nil:
		return "list" + limits(s.MinItems, s.MaxItems, " items") + ": " + describeType(*s.Items.Schema)
	case s.AdditionalProperties != nil:
		return "map" + limits(s.MinProperties, s.MaxProperties, " keys") + ": " + describeType(*s.AdditionalProperties.Schema)
	case s.Type == "integer":
		return s.Type + limits(bound(s.Minimum), bound(s.Maximum), "")
	default:
		return s.Type + limits(s.MinLength, s.MaxLength, " characters")
	}
}

// bound drops a bound that only restates the size of an int32.
func bound(value *float64) *int64 {
	if value == nil || *value == math.MaxInt32 {
		return nil
	}
	return new(int64(*value))
}

func limits(least, most *int64, unit string) string {
	switch {
	case least != nil && most != nil:
		return fmt.Sprintf(" (%d–%d%s)", *least, *most, unit)
	case most != nil:
		return fmt.Sprintf(" (≤%d%s)", *most, unit)
	case least != nil:
		return fmt.Sprintf(" (≥%d%s)", *least, unit)
	default:
		return ""
	}
}

func plain(value apiextensionsv1.JSON) string { return strings.Trim(string(value.Raw), `"`) }

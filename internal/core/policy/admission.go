package policy

import (
	"regexp"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/schedule"
)

// Refusals returns every reason to refuse a new policy. A stored policy only has to pass Parse.
func Refusals(created v1alpha1.Policy) field.ErrorList {
	_, errs := Parse(created)
	return append(errs, schedule.Ambiguous(created.Terms().Schedule.Windows)...)
}

// AddedErrors returns the errors that an update adds. An error that only moved within its list is not new.
func AddedErrors(before, after field.ErrorList) field.ErrorList {
	known := map[string]int{}
	for _, fieldErr := range before {
		known[withoutIndexes(fieldErr)]++
	}
	var added field.ErrorList
	for _, fieldErr := range after {
		text := withoutIndexes(fieldErr)
		known[text]--
		if known[text] < 0 {
			added = append(added, fieldErr)
		}
	}
	return added
}

// listIndexPattern matches a list index in a field path.
var listIndexPattern = regexp.MustCompile(`\[\d+\]`)

// withoutIndexes formats an error without list indexes, which shift when items are added or removed.
func withoutIndexes(fieldErr *field.Error) string {
	normalized := *fieldErr
	normalized.Field = listIndexPattern.ReplaceAllString(fieldErr.Field, "[]")
	return normalized.Error()
}

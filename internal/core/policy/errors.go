package policy

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/internal/core/textutil"
)

const (
	// maxErrors is how many errors a message lists. Kubernetes needs quadratic time to join errors.
	maxErrors = 40
	// maxValueLength is how many characters of a bad value a message repeats.
	maxValueLength = 320
)

// TruncateErrors shortens a list of errors for a message. A last entry counts the errors that were left out.
func TruncateErrors(errs field.ErrorList) field.ErrorList {
	truncated := slices.Clone(errs[:min(len(errs), maxErrors)])
	for i, fieldErr := range truncated {
		if value, ok := fieldErr.BadValue.(string); ok && len(value) > maxValueLength {
			shortened := *fieldErr
			shortened.BadValue = fmt.Sprintf("%.*s…", maxValueLength, value)
			truncated[i] = &shortened
		}
	}
	if more := len(errs) - len(truncated); more > 0 {
		truncated = append(truncated, field.Invalid(field.NewPath("spec"), field.OmitValueType{},
			"has "+textutil.Plural(more, "more error", "more errors")))
	}
	return truncated
}

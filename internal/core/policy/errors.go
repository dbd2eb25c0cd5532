package policy

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/internal/core/textutil"
)

const (
	// maxErrors is how many faults a message lists. Kubernetes joins faults in a time that grows with the square of their number.
	maxErrors = 40
	// maxValueLength is how many characters of a bad value a message repeats.
	maxValueLength = 320
)

// TruncateErrors bounds a list of faults for a message. A last entry counts the faults that it leaves out.
func TruncateErrors(errs field.ErrorList) field.ErrorList {
	truncated := slices.Clone(errs[:min(len(errs), maxErrors)])
	for i, fieldErr := range truncated {
		if value, is := fieldErr.BadValue.(string); is && len(value) > maxValueLength {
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

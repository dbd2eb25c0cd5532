package policy

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/internal/core/words"
)

const (
	// mostFaults is how many faults a message lists. Kubernetes joins faults in a time that grows with the square of their number.
	mostFaults = 40
	// longestValue is how many characters of a bad value a message repeats.
	longestValue = 320
)

// Brief bounds a list of faults for a message. A last entry counts the faults that it leaves out.
func Brief(faults field.ErrorList) field.ErrorList {
	brief := slices.Clone(faults[:min(len(faults), mostFaults)])
	for i, fault := range brief {
		if value, is := fault.BadValue.(string); is && len(value) > longestValue {
			clipped := *fault
			clipped.BadValue = fmt.Sprintf("%.*s…", longestValue, value)
			brief[i] = &clipped
		}
	}
	if more := len(faults) - len(brief); more > 0 {
		brief = append(brief, field.Invalid(field.NewPath("spec"), field.OmitValueType{},
			"has "+words.Count(more, "more error", "more errors")))
	}
	return brief
}

package gate

import (
	"fmt"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/instant"
)

// quiet waits for a pause in the changes, so that related changes cause one restart. MaxQuiet bounds the wait. A manual
// restart does not wait.
func quiet(input Input) *Block {
	period, most := input.Scope.Quiet()
	if period == 0 || input.Latest.IsZero() || input.Manual {
		return nil
	}
	until := instant.Earliest(input.Latest.Add(period), input.Since.Add(most))
	if !input.Now.Before(until) {
		return nil
	}
	return &Block{
		Phase:     v1alpha1.PhaseWaitingForGate,
		Reason:    v1alpha1.ReasonQuietPeriod,
		Message:   fmt.Sprintf("collecting changes until none has come for %s, for at most %s", period, most),
		RecheckAt: until,
		transient: true,
	}
}

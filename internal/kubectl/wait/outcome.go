package wait

import (
	"errors"
	"strings"

	"github.com/kick-dev/kick/internal/core/revocation"
	"github.com/kick-dev/kick/internal/kubectl/scan"
)

// Result says how the wait for a source has ended.
type Result string

// The results. Only Verified allows a revocation.
const (
	Verified Result = "Verified"
	// RolledBack: a copy has an earlier value again, or has lost the expected one.
	RolledBack Result = "RolledBack"
	// CannotVerify: nothing is left to wait for, but the evidence or a permission is missing.
	CannotVerify Result = "CannotVerify"
	// Mismatch: a copy cannot be what the flags describe, for example because of a misspelt key.
	Mismatch    Result = "Mismatch"
	TimedOut    Result = "TimedOut"
	Interrupted Result = "Interrupted"
	// Failed: any other error.
	Failed Result = "Failed"
)

// Outcome is the end of a wait for a source. The plugin prints it as JSON.
type Outcome struct {
	Result Result `json:"result"`
	// Reasons say why the wait has failed. Caveats say what it could not verify, whether or not that made it fail.
	Reasons []string `json:"reasons,omitempty"`
	Caveats []string `json:"caveats,omitempty"`
	// Report is the last complete scan, nil for none.
	*scan.Report
}

// failure is an error with its result. The heading may be empty.
type failure struct {
	result  Result
	heading string
	reasons []string
}

// Error implements error.
func (f failure) Error() string {
	if f.heading == "" {
		return strings.Join(scan.TruncateList(f.reasons), "\n")
	}
	return listError(f.heading, f.reasons).Error()
}

// outcomeOf describes the end of a wait. The round is the last complete one, nil for none.
func outcomeOf(err error, last *round) Outcome {
	outcome := Outcome{Result: CannotVerify}
	if last != nil {
		outcome.Result = resultOf(last.Result)
		outcome.Caveats = last.caveats()
		outcome.Report = last.report()
	}
	switch known, classified := errors.AsType[failure](err); {
	case classified:
		outcome.Result = known.result
		outcome.Reasons = known.reasons
	case err != nil:
		outcome.Result = Failed
		outcome.Reasons = []string{err.Error()}
	}
	return outcome
}

func resultOf(decided revocation.Result) Result {
	switch decided {
	case revocation.Verified:
		return Verified
	case revocation.RolledBack:
		return RolledBack
	case revocation.Mismatch:
		return Mismatch
	default:
		return CannotVerify
	}
}

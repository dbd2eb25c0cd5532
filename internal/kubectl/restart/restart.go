// Package restart requests, follows and withdraws manual restarts, and releases the workloads that wait for a canary. It writes only
// KickRequests, in the user's name. KICK decides when each restart runs.
package restart

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Options are the settings of manual restarts.
type Options struct {
	// Reason is recorded with each restart.
	Reason string
	// Override bypasses the checks of the gate that allow it. OverrideSuspend also bypasses suspended policies.
	Override, OverrideSuspend bool
	// DryRun sends every write as a dry run.
	DryRun bool
	// Wait follows the restarts until they end, for at most Timeout. A zero Timeout means no limit.
	Wait    bool
	Timeout time.Duration
	// OnRequest gets the KickRequest of each restart, as the API server has accepted it. It may be nil.
	OnRequest func(*v1alpha1.KickRequest)
}

// timeLeft is what remains of the timeout some time after the start of the command, and zero without a timeout. KICK always gets a moment
// to report on the restarts.
func (o Options) timeLeft(elapsed time.Duration) time.Duration {
	if !o.Wait || o.Timeout <= 0 {
		return 0
	}
	return max(o.Timeout-elapsed, min(o.Timeout, time.Second))
}

// timeForDecisions is how long the command may still wait for KICK's first decisions.
func (o Options) timeForDecisions(elapsed time.Duration) time.Duration {
	if left := o.timeLeft(elapsed); left > 0 {
		return min(left, decisionTimeout)
	}
	return decisionTimeout
}

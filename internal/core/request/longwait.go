package request

import (
	"cmp"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// longWait is how long a wait lasts before KICK emits an event on the workload.
const longWait = 3 * time.Minute

// markLongWait sets waitReported once in the wait for a restart: at once if the wait is known to end late, and otherwise when it has become
// long. The event follows the write that sets waitReported, so no later leader repeats it. A short wait costs nothing.
func (d decision) markLongWait(step Step) Step {
	status := &step.Status
	stage := requeststatus.StageOf(status)
	if stage >= requeststatus.RollingOut {
		status.WaitReported = false
	}
	if stallsAt := requeststatus.StallsAt(status); stallsAt.After(d.now) && step.Stamp == "" {
		step.RecheckAt = timeutil.Earliest(step.RecheckAt, stallsAt)
	}
	if waits := stage.Waiting() || stage == requeststatus.RestartDenied; !waits {
		return step
	}
	if status.WaitReported || status.Ready().Reason == v1alpha1.ReasonDryRun {
		return step
	}
	longAt := d.longWaitAt(status)
	endsLate := status.Gate != nil && requeststatus.ParseRFC3339(cmp.Or(status.Gate.RequeueAt, status.Gate.EndsAt)).After(longAt)
	switch {
	case endsLate, !d.now.Before(longAt):
		status.WaitReported = len(d.StaleChanges()) > 0 // A slow deploy of up-to-date Pods delays no restart.
	case status.Waited != nil:
		step.ReportAt = longAt
	}
	return step
}

// longWaitAt is when the wait in a status becomes long.
func (d decision) longWaitAt(status *v1alpha1.KickRequestStatus) time.Time {
	if status.Waited == nil { // The quiet period does not count.
		return d.now.Add(longWait)
	}
	return status.Waited.Since.Add(longWait)
}

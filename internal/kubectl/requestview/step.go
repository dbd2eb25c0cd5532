package requestview

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// maxRoutineDelay is the longest time after a change for which a quiet period or a minimum interval needs no explanation.
const maxRoutineDelay = time.Minute

// StepLine is the line for a user who follows a restart. A step that every restart takes, and that soon ends by itself, gets a few words.
// Any other state gets its StatusLine, because only the message says what is wrong and what to do.
func StepLine(r *v1alpha1.KickRequest) string {
	status := &r.Status
	certificateAtRisk := status.Certificate != nil && status.Certificate.WarnedAt != nil
	switch reason := status.Ready().Reason; {
	case certificateAtRisk, requeststatus.IsStalled(status):
	case reason == v1alpha1.ReasonQuietPeriod && endsSoon(status):
		return "waiting for further changes (" + reason + ")"
	case reason == v1alpha1.ReasonMinInterval && endsSoon(status) && !requeststatus.Flapping(status.CurrentRollout):
		return "restarted recently, so waiting until " + status.Gate.EndsAt + " (" + reason + ")"
	case !runsSmoothly(status):
	case requeststatus.StageOf(status) == requeststatus.OldPodsTerminating:
		return "waiting for the old Pods to shut down"
	case reason == v1alpha1.ReasonStamping, reason == v1alpha1.ReasonRollingOut:
		return "restarting"
	}
	return StatusLine(r)
}

func endsSoon(status *v1alpha1.KickRequestStatus) bool {
	changedAt := status.LatestObservedDependencyChange
	if changedAt == nil || status.Gate == nil || status.Gate.EndsAt == "" {
		return false
	}
	return requeststatus.ParseRFC3339(status.Gate.EndsAt).Sub(changedAt.Time) <= maxRoutineDelay
}

// runsSmoothly reports whether a restart is in its first attempt, and is not slow. KICK records the progress only of a slow rollout.
func runsSmoothly(status *v1alpha1.KickRequestStatus) bool {
	return status.CurrentRollout != nil && status.CurrentRollout.Attempts == 0 && status.Progress == nil
}

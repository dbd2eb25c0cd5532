package history

import (
	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// The result of a restart does not say whether the new content works if the workload is scaled to zero, or if another rollout takes over.
// So the record keeps what the Pods have shown.

// keepOutcome records whether the Pods of the newest restart have failed or served. earlier is the record before this transition.
func (t Transition) keepOutcome(last, earlier *v1alpha1.RestartRecord, after *v1alpha1.KickRequestStatus) {
	a := t.Assessment
	endsUpToDate := a.Situation == assess.Fresh && requeststatus.StageOf(after).Ended()
	endsSuperseded := endsUpToDate && last.Result == v1alpha1.ResultSuperseded && a.Stamp != assess.NoStamp
	if endsSuperseded {
		last.Served = a.Stamp.Gone() && a.RolloutDone && t.Rollout.Serves() && !t.SoakBypassed
	}
	switch {
	case last.Failure != "":
	case t.Rollout.Replicas == 0:
		last.Failure = t.failureBeforeScaling(last, earlier)
	case endsSuperseded && !a.RolloutDone && t.Rollout.Missing > 0:
		last.Failure = "the rollout that took over has left Pods down"
	case a.IsCanary() && last.Result != v1alpha1.ReasonSucceeded:
		last.Failure = t.failureOfCanary(after)
	}
	last.Failure = textutil.Truncate(last.Failure, maxFailure)
}

// failureBeforeScaling says what was wrong with a restart that scaling to zero completes, empty for nothing.
func (t Transition) failureBeforeScaling(last, earlier *v1alpha1.RestartRecord) string {
	switch ready := t.Before.Ready(); {
	case ready.Reason == v1alpha1.ReasonPodsCrashing, blockedOnDelete(t.Before):
		return ready.Message
	case requeststatus.HasFailed(earlier) && last.Result != earlier.Result && t.Assessment.RolloutDone:
		return earlier.Result
	default:
		return ""
	}
}

// failureOfCanary says what is wrong with the Pods of a canary if no result of its restart may ever show that, and is empty otherwise.
func (t Transition) failureOfCanary(after *v1alpha1.KickRequestStatus) string {
	before := t.Before.Ready()
	wasDown := before.Reason == v1alpha1.ReasonPodsCrashing || blockedOnDelete(t.Before)
	switch ready := after.Ready(); {
	case wasDown && ready.Reason != before.Reason: // Somebody may only have replaced the broken Pods.
		return before.Message
	case !t.Assessment.Stamp.Gone():
		return ""
	case ready.Reason == v1alpha1.ReasonRolloutBlocked:
		return ready.Message
	case t.Assessment.Crashing:
		return "the Pods of the rollout that took over are crashing"
	default:
		return ""
	}
}

func blockedOnDelete(status *v1alpha1.KickRequestStatus) bool {
	return status.CurrentRollout != nil && status.CurrentRollout.BlockedOnDelete
}

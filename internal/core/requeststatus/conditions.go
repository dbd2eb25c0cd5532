package requeststatus

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// StalledAfter is how long a restart may wait for something that usually passes, such as a sync, before somebody has to look at it.
const StalledAfter = 30 * time.Minute

// WaitedFor returns how long the restart of a request has been waiting, for whichever reasons.
func WaitedFor(status *v1alpha1.KickRequestStatus, now time.Time) time.Duration {
	if status.Waited == nil {
		return 0
	}
	return now.Sub(status.Waited.Since.Time)
}

// StallsAt returns when a request becomes Stalled only because its wait lasts, and zero for never.
func StallsAt(status *v1alpha1.KickRequestStatus) time.Time {
	if status.Waited == nil || waits[status.Ready().Reason].kind != stallsIfItLasts {
		return time.Time{}
	}
	return status.Waited.Since.Add(StalledAfter)
}

// Conditions returns the conditions of a request with this phase and reason, whose restart has waited for the given time. They have no
// message and no time. Of the first three, one is True in every state.
func Conditions(phase v1alpha1.Phase, reason string, waited time.Duration) []metav1.Condition {
	statusOf := map[bool]metav1.ConditionStatus{true: metav1.ConditionTrue, false: metav1.ConditionFalse}
	needsUser := reason == v1alpha1.ReasonRestartDenied || reason == v1alpha1.ReasonPodsCrashing || waits[reason].kind == needsUserAction
	lasts := waits[reason].kind == stallsIfItLasts && waited >= StalledAfter
	stalled := needsUser || lasts || phase == v1alpha1.PhaseFailed
	restarted := metav1.ConditionUnknown
	if phase.Terminal() {
		restarted = statusOf[phase == v1alpha1.PhaseSucceeded]
	}
	return []metav1.Condition{
		{Type: v1alpha1.ConditionReady, Status: statusOf[phase.Terminal() && !stalled], Reason: reason},
		{Type: v1alpha1.ConditionReconciling, Status: statusOf[!phase.Terminal() && !stalled], Reason: reason},
		{Type: v1alpha1.ConditionStalled, Status: statusOf[stalled], Reason: reason},
		{Type: v1alpha1.ConditionRestarted, Status: restarted, Reason: reason},
	}
}

package requeststatus

import (
	"cmp"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// StalledAfter is how long a restart may wait for something that usually passes, such as a sync, before somebody has to look at it.
const StalledAfter = 30 * time.Minute

// IsStalled reports whether a request needs a person.
func IsStalled(status *v1alpha1.KickRequestStatus) bool {
	return meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionStalled)
}

// waitBegan returns since when a request has been waiting, if it has the given reason now. It is zero if the wait only begins.
func waitBegan(status *v1alpha1.KickRequestStatus, reason string) time.Time {
	switch {
	case reason == v1alpha1.ReasonProgressing:
		return ptr.Deref(status.ReadingSince, metav1.Time{}).Time
	case reason == v1alpha1.ReasonStamping && status.Ready().Reason == reason && status.CurrentRollout != nil:
		return status.CurrentRollout.StartedAt.Time
	case reason != v1alpha1.ReasonStamping && status.Waited != nil:
		return status.Waited.Since.Time
	default:
		return time.Time{}
	}
}

// WaitedFor returns how long a request has been waiting, if it has the given reason now. All waits at the gate count together.
func WaitedFor(status *v1alpha1.KickRequestStatus, reason string, now time.Time) time.Duration {
	return now.Sub(cmp.Or(waitBegan(status, reason), now))
}

// StallsAt returns when a request becomes Stalled only because its wait lasts, and zero for never.
func StallsAt(status *v1alpha1.KickRequestStatus) time.Time {
	reason := status.Ready().Reason
	if began := waitBegan(status, reason); rows[reason].length == stallsLater && !began.IsZero() {
		return began.Add(StalledAfter)
	}
	return time.Time{}
}

// Conditions returns the conditions of a request with this phase and reason, whose restart has waited for the given time. They have no
// message and no time. Of the first three, one is True in every state.
func Conditions(phase v1alpha1.Phase, reason string, waited time.Duration) []metav1.Condition {
	statusOf := map[bool]metav1.ConditionStatus{true: metav1.ConditionTrue, false: metav1.ConditionFalse}
	lasts := rows[reason].length == stallsLater && waited >= StalledAfter
	stalled := rows[reason].length == stalls || lasts || phase == v1alpha1.PhaseFailed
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

package requeststatus

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Conditions returns the conditions of a request with this phase and reason, without message and time. Of the first three, one is True in
// every state.
func Conditions(phase v1alpha1.Phase, reason string) []metav1.Condition {
	statusOf := map[bool]metav1.ConditionStatus{true: metav1.ConditionTrue, false: metav1.ConditionFalse}
	needsUser := reason == v1alpha1.ReasonRestartDenied || reason == v1alpha1.ReasonPodsCrashing || waits[reason].kind == needsUserAction
	stalled := needsUser || phase == v1alpha1.PhaseFailed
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

package stored

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Conditions are those of a request in this state, without message and time. Of the first three, one is True in every state.
func Conditions(phase v1alpha1.Phase, reason string) []metav1.Condition {
	truth := map[bool]metav1.ConditionStatus{true: metav1.ConditionTrue, false: metav1.ConditionFalse}
	stalled, restarted := phase == v1alpha1.PhaseFailed || needsPerson[reason], metav1.ConditionUnknown
	if phase.Terminal() {
		restarted = truth[phase == v1alpha1.PhaseSucceeded]
	}
	return []metav1.Condition{
		{Type: v1alpha1.ConditionReady, Status: truth[phase.Terminal() && !stalled], Reason: reason},
		{Type: v1alpha1.ConditionReconciling, Status: truth[!phase.Terminal() && !stalled], Reason: reason},
		{Type: v1alpha1.ConditionStalled, Status: truth[stalled], Reason: reason},
		{Type: v1alpha1.ConditionRestarted, Status: restarted, Reason: reason},
	}
}

// needsPerson holds the reasons to wait that do not go away by themselves.
var needsPerson = map[string]bool{
	v1alpha1.ReasonRestartDenied:   true,
	v1alpha1.ReasonScheduleInvalid: true,
	v1alpha1.ReasonNeverOpens:      true,
	v1alpha1.ReasonMissingSource:   true,
	v1alpha1.ReasonCanaryFailed:    true,
	v1alpha1.ReasonDowntime:        true,
	v1alpha1.ReasonEvictionBlocked: true,

	v1alpha1.ReasonConfigurationError:  true,
	v1alpha1.ReasonOwnerUnknown:        true,
	v1alpha1.ReasonMultipleOwners:      true,
	v1alpha1.ReasonProviderUnavailable: true,
	v1alpha1.ReasonProjectUnknown:      true,

	v1alpha1.ReasonVersionsKeepChanging: true,
}

package policies

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/schedule"
	"github.com/kick-dev/kick/internal/core/selection"
)

func (r *Controller) setMatch(status *v1alpha1.KickPolicyStatus, present v1alpha1.Policy, found selection.Finding) {
	condition := metav1.Condition{
		Type: v1alpha1.ConditionSelectorsMatch, Status: metav1.ConditionFalse, Reason: found.Reason, Message: found.Message,
	}
	if found.Matches() {
		condition.Status = metav1.ConditionTrue
	}
	r.set(status, present, condition)
}

// matchReason is the reason of the condition SelectorsMatch, empty if there is none yet.
func matchReason(status *v1alpha1.KickPolicyStatus) string {
	if match := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionSelectorsMatch); match != nil {
		return match.Reason
	}
	return ""
}

// showMiss puts a selector that misses into the reason of Ready, where kubectl get shows it. The policy stays Ready, because a
// tool may wait for that before it applies the workloads.
func showMiss(status *v1alpha1.KickPolicyStatus) {
	ready := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionReady)
	if ready.Reason == v1alpha1.ReasonSucceeded && matchReason(status) == v1alpha1.ReasonNothingSelected {
		ready.Reason = v1alpha1.ReasonNothingSelected
		ready.Message = meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionSelectorsMatch).Message
	}
}

// setCurrent points out the windows with dates that are over.
func (r *Controller) setCurrent(status *v1alpha1.KickPolicyStatus, present v1alpha1.Policy, s schedule.Schedule) {
	if !slices.ContainsFunc(s.Windows(), func(w schedule.Window) bool { return w.Dates() != "" }) {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionScheduleCurrent)
		return
	}
	condition := metav1.Condition{
		Type: v1alpha1.ConditionScheduleCurrent, Status: metav1.ConditionTrue,
		Reason: v1alpha1.ReasonNoWindowOver, Message: "every window with dates is active or still to come",
	}
	if over := s.Over(r.Now()); len(over) > 0 {
		condition.Status, condition.Reason, condition.Message = metav1.ConditionFalse, v1alpha1.ReasonWindowOver, strings.Join(over, ". ")
	}
	r.set(status, present, condition)
}

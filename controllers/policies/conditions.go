package policies

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/textutil"
)

func newCondition(conditionType string, isTrue bool, reason, message string) metav1.Condition {
	condition := metav1.Condition{Type: conditionType, Status: metav1.ConditionFalse, Reason: reason, Message: message}
	if isTrue {
		condition.Status = metav1.ConditionTrue
	}
	return condition
}

// matchReason is the reason of the condition SelectorsMatch, empty if there is none yet.
func matchReason(status *v1alpha1.KickPolicyStatus) string {
	if match := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionSelectorsMatch); match != nil {
		return match.Reason
	}
	return ""
}

// reportSelectorMismatch copies a selector that matches nothing into the reason of Ready, where kubectl get shows it. The policy stays
// Ready, because a tool may wait for Ready before it applies the workloads.
func reportSelectorMismatch(status *v1alpha1.KickPolicyStatus) {
	ready := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionReady)
	if ready.Reason == v1alpha1.ReasonSucceeded && matchReason(status) == v1alpha1.ReasonNothingSelected {
		ready.Reason = v1alpha1.ReasonNothingSelected
		ready.Message = meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionSelectorsMatch).Message
	}
}

// maxListedPolicies is how many other policies a message names.
const maxListedPolicies = 8

// scopeExclusive names the other policies that share workloads with this policy. An overlap is not an error.
func scopeExclusive(found coverage) metav1.Condition {
	shared := found.shared
	if len(shared) == 0 {
		return newCondition(v1alpha1.ConditionScopeExclusive, true, v1alpha1.ReasonNoOverlap,
			"no other policy selects any of this policy's workloads")
	}
	var others []string
	for _, name := range slices.Sorted(maps.Keys(shared)) {
		others = append(others, fmt.Sprintf("%s (%s)", name, textutil.Plural(shared[name], "workload", "workloads")))
	}
	if len(others) > maxListedPolicies {
		others = append(others[:maxListedPolicies], textutil.Plural(len(shared)-maxListedPolicies, "more policy", "more policies"))
	}
	message := "other policies also select workloads of this policy, so a restart waits until all active policies allow it: " +
		strings.Join(others, ", ")
	if found.notSuspended > 0 {
		message = fmt.Sprintf("spec.suspend has no effect on %d of %s, which active policies also manage: %s; to stop their restarts, %s",
			found.notSuspended, textutil.Plural(found.workloads, "workload", "workloads"), strings.Join(others, ", "),
			policy.StopRestartsHint)
	}
	return newCondition(v1alpha1.ConditionScopeExclusive, false, v1alpha1.ReasonSharedWorkloads, message)
}

// reportLiftedSuspension copies the message of ScopeExclusive into Ready, where a user who has suspended the policy looks.
func reportLiftedSuspension(status *v1alpha1.KickPolicyStatus) {
	ready := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionReady)
	scope := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionScopeExclusive)
	if ready.Reason == v1alpha1.ReasonSuspended && scope != nil && status.UnsuspendedWorkloads > 0 {
		ready.Message = scope.Message
	}
}

// scheduleCurrent reports the windows whose fixed dates have passed.
func scheduleCurrent(expired []string) metav1.Condition {
	if len(expired) > 0 {
		return newCondition(v1alpha1.ConditionScheduleCurrent, false, v1alpha1.ReasonWindowOver, strings.Join(expired, ". "))
	}
	return newCondition(v1alpha1.ConditionScheduleCurrent, true, v1alpha1.ReasonNoWindowOver,
		"no window with fixed dates has ended yet")
}

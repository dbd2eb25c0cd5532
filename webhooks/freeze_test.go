package webhooks

import (
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

// freezeUntil is a cluster policy without discovery whose Deny window ends in a year.
func freezeUntil(year string, scheduleOnly bool) (*v1alpha1.ClusterKickPolicy, policy.Policy) {
	freeze := &v1alpha1.ClusterKickPolicy{Spec: v1alpha1.ClusterKickPolicySpec{Guard: v1alpha1.GuardEnforce, ScheduleOnly: scheduleOnly}}
	freeze.Name = "ice"
	freeze.Spec.Schedule.Windows = []v1alpha1.Window{{Kind: v1alpha1.WindowDeny, Until: year + "-01-01"}}
	parsed, _ := policy.Parse(freeze)
	return freeze, parsed
}

func TestNoKickPolicyLetsADirectRestartBypassAFreeze(t *testing.T) {
	for _, guard := range []v1alpha1.GuardMode{v1alpha1.GuardOff, v1alpha1.GuardWarn, v1alpha1.GuardRedirect, v1alpha1.GuardEnforce} {
		for _, spec := range []v1alpha1.KickPolicySpec{{}, {DryRun: true}, {Suspend: true}, {DryRun: true, Suspend: true}} {
			spec.Guard = guard
			own := parse(t, &v1alpha1.KickPolicy{Spec: spec})
			passes := func(policies ...policy.Policy) bool { // as when the redirector has failed
				guards := policy.GuardPolicies(policies, deploymentWith(nil), deploymentWith(nil), noon)
				return toResponse(checkUpdate(workloadUpdate{updated: new("now"), stampIsNow: true, guards: guards}), admission.Request{}).Allowed
			}
			_, plain := freezeUntil("2999", true)
			_, full := freezeUntil("2999", false)
			if passes(own, plain) || passes(own, full) {
				t.Errorf("a stamp passes the freeze beside %+v", spec)
			}
			if _, over := freezeUntil("2000", true); passes(own, over) != passes(own) {
				t.Errorf("a plain freeze that is over changes the guard of %+v", spec)
			}
		}
	}
}

func TestBothPoliciesAreWarnedOfWhatAFreezeRestricts(t *testing.T) {
	own := &v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{
		Guard: v1alpha1.GuardWarn, Restart: v1alpha1.Restart{DisruptionBudgets: v1alpha1.BudgetsIgnore, Helm: v1alpha1.HelmIgnore},
		Adoption: v1alpha1.AdoptionTrust,
	}}
	for _, plain := range []bool{false, true} {
		freeze, parsed := freezeUntil("2999", plain)
		alreadyWarned := strings.Join(SpecWarnings(freeze.Terms(), parsed, noon), "\n") + strings.Join(overridesOfWeb(parse(t, own), parsed), "\n")
		for text, want := range map[string]bool{
			"applies only to workloads that another policy selects":                           true,
			"guard: Enforce, disruptionBudgets: Respect at all times":                         !plain,
			"spec.guard: Warn has no effect on workloads that ClusterKickPolicy ice":          !plain,
			"disruptionBudgets: Ignore has no effect on workloads that ClusterKickPolicy ice": !plain,
			"helm: Ignore has no effect on workloads that ClusterKickPolicy ice":              !plain,
			"adoption: Trust has no effect":                                                   false,
		} {
			if strings.Contains(alreadyWarned, text) != want {
				t.Errorf("scheduleOnly %v: want %q to be told: %v\n%s", plain, text, want, alreadyWarned)
			}
		}
	}
}

package policywarning

import (
	"strings"
	"testing"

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

func TestBothPoliciesAreWarnedOfWhatAFreezeRestricts(t *testing.T) {
	own := &v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{
		Guard: v1alpha1.GuardWarn, Restart: v1alpha1.Restart{DisruptionBudgets: v1alpha1.BudgetsIgnore, Helm: v1alpha1.HelmIgnore},
		Adoption: v1alpha1.AdoptionTrust,
	}}
	for _, plain := range []bool{false, true} {
		freeze, parsed := freezeUntil("2999", plain)
		warnings := strings.Join(FromSpec(freeze.Terms(), parsed, noon), "\n") + strings.Join(overridesOfWeb(parse(t, own), parsed), "\n")
		for text, want := range map[string]bool{
			"applies only to workloads that another policy selects":                           true,
			"guard: Enforce, disruptionBudgets: Respect at all times":                         !plain,
			"spec.guard: Warn has no effect on workloads that ClusterKickPolicy ice":          !plain,
			"disruptionBudgets: Ignore has no effect on workloads that ClusterKickPolicy ice": !plain,
			"helm: Ignore has no effect on workloads that ClusterKickPolicy ice":              !plain,
			"adoption: Trust has no effect":                                                   false,
		} {
			if strings.Contains(warnings, text) != want {
				t.Errorf("scheduleOnly %v: want a warning %q: %v\n%s", plain, text, want, warnings)
			}
		}
	}
}

func TestAClusterPolicyWithoutAPurposeGetsAWarning(t *testing.T) {
	for name, tc := range map[string]struct {
		spec v1alpha1.ClusterKickPolicySpec
		want bool
	}{
		"only a namespaceSelector":     {v1alpha1.ClusterKickPolicySpec{}, true},
		"scheduleOnly without windows": {v1alpha1.ClusterKickPolicySpec{ScheduleOnly: true}, true},
		"with discovery":               {v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{}}, false},
		"with a limit":                 {v1alpha1.ClusterKickPolicySpec{Restart: v1alpha1.Restart{MaxConcurrent: new(int32(3))}}, false},
	} {
		object := &v1alpha1.ClusterKickPolicy{Spec: tc.spec}
		parsed, _ := policy.Parse(object)
		if got := strings.Join(FromSpec(object.Terms(), parsed, noon), "\n"); strings.Contains(got, "add discovery") != tc.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

package policy_test

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

func TestRankComesBeforeTheStrictnessOfAGuard(t *testing.T) {
	lax := policy.Policy{Name: "lax", Guard: v1alpha1.GuardOff}
	for name, tc := range map[string]struct {
		strict policy.Policy
		wins   bool
	}{
		"an active policy":                     {policy.Policy{}, true},
		"a dry run":                            {policy.Policy{DryRun: true}, false},
		"a suspended policy":                   {policy.Policy{Suspended: true}, false},
		"a suspended cluster policy":           {policy.Policy{Cluster: true, Suspended: true}, true},
		"a suspended cluster policy, dry also": {policy.Policy{Cluster: true, Suspended: true, DryRun: true}, false},
	} {
		tc.strict.Name = "strict"
		tc.strict.Guard = v1alpha1.GuardEnforce
		for _, guards := range [][]policy.Policy{{lax, tc.strict}, {tc.strict, lax}} {
			if got, _ := policy.StrictestGuard(guards); (got.Name == "strict") != tc.wins {
				t.Errorf("%s beside a guard that is off: %q decides", name, got.Name)
			}
		}
	}
}

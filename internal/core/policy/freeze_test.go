package policy

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestAnOverriddenSuspensionLeavesWhatElseBlocks(t *testing.T) {
	suspended := Policy{Name: "a", Suspended: true}
	dryRun := Policy{Name: "b", DryRun: true}
	cluster := Policy{Name: "ClusterKickPolicy/ice", Cluster: true, RestrictOnly: true, Suspended: true}
	for name, tc := range map[string]struct {
		policies          []Policy
		listed            string
		suspended, dryRun bool
	}{
		"the listed policy":               {[]Policy{suspended}, "KickPolicy/a", false, false},
		"a cluster policy of that name":   {[]Policy{suspended}, "ClusterKickPolicy/a", true, false},
		"the cluster's suspension stays":  {[]Policy{suspended, cluster}, "KickPolicy/a", true, false},
		"the team's suspension stays":     {[]Policy{suspended, cluster}, cluster.Name, true, false},
		"a dry run behind the suspension": {[]Policy{dryRun, cluster}, cluster.Name, false, true},
		"a suspended dry run":             {[]Policy{{Name: "a", Suspended: true, DryRun: true}}, "KickPolicy/a", false, true},
	} {
		effective := Effective{Policies: tc.policies}
		manual := &v1alpha1.ManualRestart{OverrideSuspend: []string{tc.listed}}
		if !effective.AfterSuspendOverride(manual).Suspended() {
			t.Errorf("%s: resumed without override", name)
		}
		manual.Override = true
		if got := effective.AfterSuspendOverride(manual); got.Suspended() != tc.suspended || got.DryRun() != tc.dryRun {
			t.Errorf("%s: suspended %t, dry run %t", name, got.Suspended(), got.DryRun())
		}
		if !effective.Suspended() {
			t.Errorf("%s: the effective policy was modified", name)
		}
	}
}

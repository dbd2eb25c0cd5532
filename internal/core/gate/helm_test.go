package gate_test

import (
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/policy"
)

func TestWhichRestartsAHelmUpgradeBlocks(t *testing.T) {
	began := time.Date(2030, time.January, 1, 12, 0, 0, 0, time.UTC)
	for name, tc := range map[string]struct {
		edit    func(*gate.Input)
		blocked bool
	}{
		"a stale workload":           {func(*gate.Input) {}, true},
		"a fresh workload":           {func(in *gate.Input) { in.Stale = false }, false},
		"a policy that ignores Helm": {func(in *gate.Input) { in.Policy.Policies[0].IgnoresHelm = true }, false},
		"a release that hangs":       {func(in *gate.Input) { in.Now = began.Add(in.Policy.RolloutDeadline()) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			input := gate.Input{
				Policy: policy.Effective{Policies: []policy.Policy{{}}}, Now: began, Stale: true,
				HelmRelease: helm.Release{RecordsLoaded: true, Revisions: []helm.Revision{
					{Number: 2, Status: "pending-upgrade", CreatedAt: began, WrittenAt: began, Record: &helm.Record{}},
				}},
			}
			tc.edit(&input)
			blocked := slices.ContainsFunc(gate.RunChecks(input), func(result gate.CheckResult) bool {
				return result.Name == gate.CheckHelm && result.Block != nil
			})
			if blocked != tc.blocked {
				t.Errorf("blocked: %v, want %v", blocked, tc.blocked)
			}
		})
	}
}

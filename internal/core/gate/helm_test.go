package gate_test

import (
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/policy"
)

func TestWhomAnUpgradeByHelmHolds(t *testing.T) {
	began := time.Date(2030, time.January, 1, 12, 0, 0, 0, time.UTC)
	for name, tc := range map[string]struct {
		edit func(*gate.Input)
		held bool
	}{
		"a stale workload":           {func(*gate.Input) {}, true},
		"a fresh workload":           {func(in *gate.Input) { in.Stale = false }, false},
		"a policy that ignores Helm": {func(in *gate.Input) { in.Scope.Policies[0].IgnoresHelm = true }, false},
		"a release that hangs":       {func(in *gate.Input) { in.Now = began.Add(in.Scope.RolloutDeadline()) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			input := gate.Input{
				Scope: policy.Scope{Policies: []policy.Policy{{}}}, Now: began, Stale: true,
				Release: helm.Release{Supplied: true, Revisions: []helm.Revision{
					{Number: 2, Status: "pending-upgrade", CreatedAt: began, WrittenAt: began, Record: &helm.Record{}},
				}},
			}
			tc.edit(&input)
			held := slices.ContainsFunc(gate.Links(input), func(link gate.Link) bool { return link.Name == gate.LinkHelm && link.Block != nil })
			if held != tc.held {
				t.Errorf("held: %v, want %v", held, tc.held)
			}
		})
	}
}

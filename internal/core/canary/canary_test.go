package canary

import (
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

func peer(name string, state State, replicas int32) Peer {
	return Peer{Kind: "Deployment", Name: name, State: state, Surges: true, Replicas: replicas}
}

func (p Peer) withCanaryLabel() Peer { p.HasCanaryLabel = true; return p }

func (p Peer) inPlace() Peer { p.Surges = false; return p }

func (p Peer) at(second int64) Peer { p.RestartedAt = time.Unix(second, 0); return p }

func TestWhichCanariesAWorkloadWaitsFor(t *testing.T) {
	self := peer("self", AboutToRestart, 3)
	for name, tc := range map[string]struct {
		others   []Peer
		n        int
		waitsFor []string
		failed   bool
	}{
		"alone":                         {nil, 1, nil, false},
		"fewer Pods go first":           {[]Peer{peer("a", AboutToRestart, 5), peer("z", AboutToRestart, 2)}, 1, []string{"z"}, false},
		"a rollout in place risks more": {[]Peer{peer("a", AboutToRestart, 1).inPlace()}, 1, nil, false},
		"the label beats the risk":      {[]Peer{peer("a", AboutToRestart, 1), peer("z", AboutToRestart, 9).withCanaryLabel()}, 1, []string{"z"}, false},
		"a blocked workload is skipped": {[]Peer{peer("a", Blocked, 1)}, 1, nil, false},
		"unless it is labelled":         {[]Peer{peer("a", Blocked, 1).withCanaryLabel()}, 1, []string{"a"}, false},
		"of two labelled workloads, the one that can restart": {
			[]Peer{peer("a", Blocked, 1).withCanaryLabel(), peer("z", AboutToRestart, 9).withCanaryLabel()}, 1, []string{"z"}, false,
		},
		"a fresh workload is no canary":                     {[]Peer{peer("a", NotAffected, 1).withCanaryLabel()}, 1, nil, false},
		"a begun restart stays the choice":                  {[]Peer{peer("z", Restarting, 9).at(1)}, 1, []string{"z"}, false},
		"a failure blocks":                                  {[]Peer{peer("z", Failed, 9).at(1)}, 1, []string{"z"}, true},
		"a failed workload that is no canary blocks nobody": {[]Peer{peer("z", Passed, 9).at(1), peer("a", Failed, 1).at(2)}, 1, nil, false},
		"the second of two":                                 {[]Peer{peer("a", Restarting, 1).at(1)}, 2, nil, false},
		"the second stops at a failure":                     {[]Peer{peer("a", Failed, 1).at(1)}, 2, []string{"a"}, true},
		"the failed one is named":                           {[]Peer{peer("a", Restarting, 1).at(1), peer("b", Failed, 1).at(2)}, 2, []string{"b", "a"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			assignment := Assign(self.ID, []Group{{Peers: append(tc.others, self), Required: tc.n}})
			var waitsFor []string
			for _, canary := range assignment.WaitsFor {
				waitsFor = append(waitsFor, canary.Name)
			}
			if !slices.Equal(waitsFor, tc.waitsFor) || assignment.Failed() != tc.failed {
				t.Errorf("waits for %v (failed: %v), want %v (%v)", waitsFor, assignment.Failed(), tc.waitsFor, tc.failed)
			}
		})
	}
}

func TestTheCanaryOfOneChangeWaitsForTheCanaryOfAnother(t *testing.T) {
	self := peer("self", AboutToRestart, 3)
	ca := sourceref.Source{Kind: "Secret", Name: "ca"}
	assignment := Assign(self.ID, []Group{
		{Source: sourceref.Source{Kind: "Secret", Name: "db"}, Peers: []Peer{self, peer("big", AboutToRestart, 9)}, Required: 1},
		{Source: ca, Peers: []Peer{self, peer("small", Failed, 1)}, Required: 1},
	})
	if !assignment.Failed() || assignment.Named()[0].AwaitedFor.Source != ca || len(assignment.Roles) != 1 || assignment.Roles[0].Waiting != 1 {
		t.Errorf("the assignment is %+v", assignment)
	}
}

func TestAWorkloadThatReadsNoChangedKeyWaitsOnlyForAnUnblockedCanary(t *testing.T) {
	following := func(p Peer) Peer { p.WaitsForCanary = true; return p }
	for name, tc := range map[string]struct {
		canary Peer
		waits  bool
	}{
		"it is about to restart": {peer("a", AboutToRestart, 1), true},
		"it follows another":     {following(peer("a", AboutToRestart, 1)), false},
		"it has failed":          {following(peer("a", Failed, 1)), true},
	} {
		t.Run(name, func(t *testing.T) {
			assignment := Assign(peer("self", AboutToRestart, 3).ID, []Group{{Peers: []Peer{tc.canary}, Required: 1}})
			if waits := len(assignment.WaitsFor) > 0; waits != tc.waits {
				t.Errorf("waits: %v, want %v", waits, tc.waits)
			}
		})
	}
}

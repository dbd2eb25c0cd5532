package canary

import (
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
)

func peer(name string, state State, replicas int32) Peer {
	return Peer{ID: ID{Kind: "Deployment", Name: name}, State: state, Surges: true, Replicas: replicas}
}

func (p Peer) labelled() Peer { p.Labelled = true; return p }

func (p Peer) inPlace() Peer { p.Surges = false; return p }

func (p Peer) at(second int64) Peer { p.TriedAt = time.Unix(second, 0); return p }

func TestWhomAWorkloadWaitsFor(t *testing.T) {
	self := peer("self", Due, 3)
	for name, tc := range map[string]struct {
		others  []Peer
		n       int
		awaited []string
		failed  bool
	}{
		"alone":                            {nil, 1, nil, false},
		"fewer Pods go first":              {[]Peer{peer("a", Due, 5), peer("z", Due, 2)}, 1, []string{"z"}, false},
		"a rollout in place risks more":    {[]Peer{peer("a", Due, 1).inPlace()}, 1, nil, false},
		"the label beats the risk":         {[]Peer{peer("a", Due, 1), peer("z", Due, 9).labelled()}, 1, []string{"z"}, false},
		"a held workload is skipped":       {[]Peer{peer("a", Held, 1)}, 1, nil, false},
		"unless it is labelled":            {[]Peer{peer("a", Held, 1).labelled()}, 1, []string{"a"}, false},
		"a fresh one tries nothing":        {[]Peer{peer("a", Aside, 1).labelled()}, 1, nil, false},
		"a begun restart stays the choice": {[]Peer{peer("z", Trying, 9).at(1)}, 1, []string{"z"}, false},
		"a failure holds":                  {[]Peer{peer("z", Failed, 9).at(1)}, 1, []string{"z"}, true},
		"a failed follower holds nobody":   {[]Peer{peer("z", Passed, 9).at(1), peer("a", Failed, 1).at(2)}, 1, nil, false},
		"the second of two":                {[]Peer{peer("a", Trying, 1).at(1)}, 2, nil, false},
		"the second stops at a failure":    {[]Peer{peer("a", Failed, 1).at(1)}, 2, []string{"a"}, true},
		"the failed one is named":          {[]Peer{peer("a", Trying, 1).at(1), peer("b", Failed, 1).at(2)}, 2, []string{"b", "a"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			verdict := Judge(self.ID, []Trial{{Peers: append(tc.others, self), ToPass: tc.n}})
			var awaited []string
			for _, canary := range verdict.Awaited {
				awaited = append(awaited, canary.Name)
			}
			if !slices.Equal(awaited, tc.awaited) || verdict.Failed() != tc.failed {
				t.Errorf("waits for %v (failed: %v), want %v (%v)", awaited, verdict.Failed(), tc.awaited, tc.failed)
			}
		})
	}
}

func TestTheCanaryOfOneChangeWaitsForTheCanaryOfAnother(t *testing.T) {
	self, ca := peer("self", Due, 3), deps.Source{Kind: "Secret", Name: "ca"}
	verdict := Judge(self.ID, []Trial{
		{Source: deps.Source{Kind: "Secret", Name: "db"}, Peers: []Peer{self, peer("big", Due, 9)}, ToPass: 1},
		{Source: ca, Peers: []Peer{self, peer("small", Failed, 1)}, ToPass: 1},
	})
	if !verdict.Failed() || verdict.Source != ca || len(verdict.Leads) != 1 || verdict.Leads[0].Followers != 1 {
		t.Errorf("the verdict is %+v", verdict)
	}
}

func TestAWorkloadThatReadsNoChangedKeyWaitsOnlyForACanaryThatCanGoOn(t *testing.T) {
	following := func(p Peer) Peer { p.Follows = true; return p }
	for name, tc := range map[string]struct {
		canary Peer
		waits  bool
	}{
		"it is due":          {peer("a", Due, 1), true},
		"it follows another": {following(peer("a", Due, 1)), false},
		"it has failed":      {following(peer("a", Failed, 1)), true},
	} {
		t.Run(name, func(t *testing.T) {
			verdict := Judge(peer("self", Due, 3).ID, []Trial{{Peers: []Peer{tc.canary}, ToPass: 1}})
			if waits := len(verdict.Awaited) > 0; waits != tc.waits {
				t.Errorf("waits: %v, want %v", waits, tc.waits)
			}
		})
	}
}

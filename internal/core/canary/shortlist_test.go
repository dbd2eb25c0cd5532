package canary

import (
	"flag"
	"fmt"
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

var sharedChangeAt = minute(2)

// drawConsumers returns the consumers of a source whose key a has changed.
func drawConsumers(t *rapid.T) SourceConsumers {
	sometimes := func(name string) bool { return rapid.IntRange(0, 3).Draw(t, name) == 0 }
	shared := SourceConsumers{Keys: sourcerecord.Keys{{Name: "a", ChangedAt: sharedChangeAt}, {Name: "b", ChangedAt: minute(1)}}}
	for i := range rapid.IntRange(2, 8).Draw(t, "consumers") {
		c := Consumer{
			Kind: v1alpha1.Deployment, Name: fmt.Sprint("web", i), HasCanaryLabel: sometimes("label") && sometimes("rarely"),
			Policy:    policy.Effective{Policies: []policy.Policy{{Canaries: rapid.IntRange(1, 2).Draw(t, "canaries")}}},
			Reference: sourceref.Reference{Keys: []string{rapid.SampledFrom([]string{"a", "b"}).Draw(t, "key")}}, ChangedAt: sharedChangeAt,
			Rollout: rollout.State{Replicas: rapid.Int32Range(0, 3).Draw(t, "replicas"), Available: !sometimes("down")},
		}
		c.Rollout.Surges = sometimes("surges")
		c.Rollout.Paused = sometimes("paused")
		c.Rollout.OnDelete = sometimes("OnDelete")
		if !sometimes("fresh") {
			c.Request = &v1alpha1.KickRequest{}
		}
		if sometimes("trial") {
			results := []v1alpha1.TrialResult{v1alpha1.TrialTrying, v1alpha1.TrialPassed, v1alpha1.TrialFailed}
			c.Trials = Trials{{
				Kind: c.Kind, Name: c.Name, Stamp: "now", Result: rapid.SampledFrom(results).Draw(t, "result"),
				Change:    v1alpha1.SourceChange{Kind: bundle.Kind, Name: bundle.Name, ChangedAt: metav1.NewMicroTime(sharedChangeAt)},
				StartedAt: metav1.NewMicroTime(minute(3 + len(shared.Trials))),
			}}
			shared.Trials = append(shared.Trials, c.Trials...)
		}
		shared.Consumers = append(shared.Consumers, c)
	}
	return shared
}

func assignAmong(shared SourceConsumers, self Consumer) Assignment {
	peers := Peers{Self: self.ID, BySource: map[sourceref.Source]SourceConsumers{bundle: shared}}
	return peers.Assign(Input{
		Policy: self.Policy, ChangesToDeliver: freshness.Changes{bundle: sharedChangeAt}, Available: self.Rollout.Available,
		OldestPodAt: minute(1), Now: minute(20),
	})
}

func partialList(all SourceConsumers, self ID, shortlists []Shortlist) SourceConsumers {
	partial := all
	partial.Partial = true
	partial.Consumers = slices.DeleteFunc(slices.Clone(all.Consumers), func(c Consumer) bool {
		listed := slices.ContainsFunc(shortlists, func(list Shortlist) bool { return slices.Contains(list.IDs, c.ID) })
		return c.ID != self && len(c.Trials) == 0 && !listed
	})
	partial.Shortlists = shortlists
	return partial
}

func namesOf(peers []Peer) (names []string) {
	for _, peer := range peers {
		names = append(names, peer.Name)
	}
	return names
}

func TestAPartialListDecidesAsTheWholeListDoes(t *testing.T) {
	if seed := flag.Lookup("rapid.seed").Value; seed.String() == "0" {
		if err := seed.Set("1"); err != nil {
			t.Fatal(err)
		}
	}
	var byTrials, byShortlist int
	rapid.Check(t, func(t *rapid.T) {
		all := drawConsumers(t)
		for _, self := range all.Consumers {
			want := assignAmong(all, self)
			lists := [][]Shortlist{nil}
			for _, other := range all.Consumers {
				lists = append(lists, assignAmong(all, other).Shortlists)
			}
			for _, shortlists := range lists {
				got := assignAmong(partialList(all, self.ID, shortlists), self)
				switch {
				case len(got.Undecided) > 0:
					continue
				case len(shortlists) > 0:
					byShortlist++
				default:
					byTrials++
				}
				if len(got.Roles)+len(want.Roles) > 0 || !slices.Equal(namesOf(got.WaitsFor), namesOf(want.WaitsFor)) {
					t.Fatalf("with %v, %s has the roles %v and waits for %v, and with all consumers %v and %v",
						shortlists, self.Name, got.Roles, namesOf(got.WaitsFor), want.Roles, namesOf(want.WaitsFor))
				}
			}
		}
	})
	if byTrials == 0 || byShortlist == 0 {
		t.Errorf("partial lists were enough %d times with trials alone, and %d times with a shortlist", byTrials, byShortlist)
	}
}

package freshness_test

import (
	"testing"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Users enlarge the volumes of a StatefulSet by deleting it with --cascade=orphan and recreating it. The new workload adopts
// older Pods and revisions, which may have old content.
func TestARecreatedWorkloadMayHaveAdoptedOlderPods(t *testing.T) {
	for name, state := range map[string]rollout.State{
		"all of the current template": {Complete: true},
		"replaced manually":           {Complete: true, OnDelete: true},
		"kept by a partition":         {Complete: true, Partitioned: true},
	} {
		e := evidence(pods(pod(20)))
		e.CreatedAt = at(100)
		e.RolloutDone = state.Complete
		e.Partitioned = state.Partitioned
		e.OnDelete = state.OnDelete
		if got := check(freshness.Changes{db: at(50)}, e)[0]; got.Proof != freshness.Unproven || got.InTemplate {
			t.Errorf("%s: proof %s, in the template: %t", name, got.Proof, got.InTemplate)
		}
	}
}

func TestTheOrderOfWritesSaysNothingAboutAnAdoptedRevision(t *testing.T) {
	changes := freshness.Changes{db: at(10.8)}
	for created, want := range map[float64]freshness.Proof{10: freshness.ByRevision, 11: freshness.Unproven} {
		e := evidence(pods(pod(10)))
		e.CreatedAt = at(created)
		e.WrittenBeforeTemplate = changes
		if got := check(changes, e)[0].Proof; got != want {
			t.Errorf("workload created at %v s: proof %s, want %s", created, got, want)
		}
	}
}

func TestAnAdoptedPodFromTheSecondOfAChangeIsStale(t *testing.T) {
	for created, want := range map[float64]freshness.Proof{10: freshness.ByPods, 11: freshness.Unproven} {
		e := evidence(pods(pod(10)))
		e.CreatedAt = at(created)
		e.AcceptsSameSecond = true
		if got := check(freshness.Changes{db: at(10.8)}, e)[0].Proof; got != want {
			t.Errorf("workload created at %v s: proof %s, want %s", created, got, want)
		}
	}
}

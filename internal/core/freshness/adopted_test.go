package freshness_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Users enlarge the volumes of a StatefulSet by deleting it with --cascade=orphan and recreating it. The new workload adopts
// older Pods and revisions, which may carry old content.
func TestARecreatedWorkloadMayHaveAdoptedOlderPods(t *testing.T) {
	changes := freshness.Changes{db: at(50)}
	adopted := func(e *freshness.Evidence) { e.CreatedAt, e.NoneOlder = at(100), time.Time{} } // Its revision is of 10 s, its Pod of 20 s.
	want := freshness.Verdict{Outcome: freshness.Stale, Stale: changes}
	for name, state := range map[string]rollout.State{
		"all of the present template": {Complete: true},
		"replaced by hand":            {Complete: true, OnDelete: true},
		"kept by a partition":         {Complete: true, Partial: true},
	} {
		t.Run(name, func(t *testing.T) {
			e := evidence(adopted, pods(pod(20)))
			e.Rollout = state
			if diff := cmp.Diff(want, freshness.Judge(changes, e)); diff != "" {
				t.Errorf("verdict (-want +got):\n%s", diff)
			}
			if lines := freshness.Explain(changes, e); lines[0].Proof != freshness.Unproven {
				t.Errorf("explained as proved by %s", lines[0].Proof)
			}
		})
	}
	if got := freshness.JudgeTemplate(changes, evidence(adopted)); got.Outcome != freshness.Stale {
		t.Errorf("a revision that was taken over counts as newer than the change: %v", got.Outcome)
	}
}

// The controller recreates a deleted ControllerRevision, or an orphaning ReplicaSet, around the existing Pods.
func TestARevisionThatIsYoungerThanItsPodsProvesNothing(t *testing.T) {
	old := pod(1)
	unread := func(e *freshness.Evidence) { e.PodsRead = false }
	waited := func(e *freshness.Evidence) { e.Waited = true }
	for name, tc := range map[string]struct {
		evidence freshness.Evidence
		want     freshness.Outcome
	}{
		"a Pod is older":                                        {evidence(pods(pod(20), old)), freshness.Stale},
		"an older Pod shuts down":                               {evidence(pods(pod(20), leaving(old))), freshness.Fresh},
		"older Pods are kept by their rollout":                  {evidence(pods(old), func(e *freshness.Evidence) { e.Rollout.Complete = false }), freshness.Fresh},
		"the Pods were not looked at":                           {evidence(unread), freshness.Fresh},
		"the Pods were not looked at, and a restart has waited": {evidence(unread, waited), freshness.NeedsPods},
		"a restart has waited, and no Pod is older":             {evidence(pods(pod(20)), waited), freshness.Fresh},
	} {
		t.Run(name, func(t *testing.T) {
			if got := freshness.Judge(freshness.Changes{db: at(9)}, tc.evidence); got.Outcome != tc.want {
				t.Errorf("outcome %v, want %v", got.Outcome, tc.want)
			}
		})
	}
}

func TestTheOrderOfWritesProvesNothingAboutAnAdoptedRevision(t *testing.T) {
	second := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	changes := freshness.Changes{{Name: "db"}: second.Add(800 * time.Millisecond)}
	for created, want := range map[time.Time]freshness.Outcome{second: freshness.Fresh, second.Add(time.Second): freshness.NeedsPods} {
		evidence := freshness.Evidence{
			CreatedAt: created, Rollout: rollout.State{Complete: true}, Preceding: changes,
			Revision: &rollout.Revision{CreatedAt: second}, RevisionRead: true,
		}
		if got := freshness.Judge(changes, evidence).Outcome; got != want {
			t.Errorf("workload created at %s: outcome %d, want %d", created, got, want)
		}
	}
}

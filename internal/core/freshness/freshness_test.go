package freshness_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

var noon = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

func at(seconds float64) time.Time { return noon.Add(time.Duration(seconds * float64(time.Second))) }

var (
	db  = deps.Source{Kind: v1alpha1.Secret, Name: "db"}
	cfg = deps.Source{Kind: v1alpha1.ConfigMap, Name: "cfg"}

	wish = deps.Source{Kind: v1alpha1.Manual, Name: "jane"}

	references = []deps.Reference{{Source: cfg}, {Source: db}}
)

// pod was created and came to its node at some second.
func pod(arrived float64) freshness.Pod {
	return freshness.Pod{CreatedAt: at(arrived), ArrivedAt: at(arrived), Fetches: references}
}

// evidence of a complete rollout: the workload made at 0 s, its revision at 10 s.
func evidence(change ...func(*freshness.Evidence)) freshness.Evidence {
	e := freshness.Evidence{
		CreatedAt:    at(0),
		NoneOlder:    at(0),
		Rollout:      rollout.State{Complete: true},
		Revision:     &rollout.Revision{Name: "web-1", CreatedAt: at(10)},
		RevisionRead: true,
		PodsRead:     true,
	}
	for _, c := range change {
		c(&e)
	}
	return e
}

func pods(p ...freshness.Pod) func(*freshness.Evidence) {
	return func(e *freshness.Evidence) { e.Pods = p }
}

func TestJudge(t *testing.T) {
	late := func(e *freshness.Evidence) { e.PodsLate = true }
	unread := func(e *freshness.Evidence) { e.RevisionRead, e.Revision, e.PodsRead = false, nil, false }
	carried := func(source deps.Source, seconds float64) func(*freshness.Evidence) {
		return func(e *freshness.Evidence) { e.Carried.Changes = freshness.Changes{source: at(seconds)} }
	}
	judged := func(source deps.Source, seconds float64) func(*freshness.Evidence) {
		return func(e *freshness.Evidence) { e.Judged.Changes = freshness.Changes{source: at(seconds)} }
	}
	rolledOut := func(seconds float64) func(*freshness.Evidence) {
		return func(e *freshness.Evidence) { e.Rollout.RevisedBy = at(seconds) }
	}
	running := func(seconds float64) func(*freshness.Evidence) {
		return func(e *freshness.Evidence) { e.RunsSince, e.PodsRead = at(seconds), false }
	}
	cases := map[string]struct {
		changes  freshness.Changes
		evidence freshness.Evidence
		want     freshness.Verdict
	}{
		"no change": {
			evidence: evidence(unread), want: freshness.Verdict{Outcome: freshness.Fresh},
		},
		"older than the workload": {
			changes: freshness.Changes{db: at(0)}, evidence: evidence(unread),
			want: freshness.Verdict{Outcome: freshness.Fresh},
		},
		"covered by KICK's own stamp, whatever the clocks say": {
			changes: freshness.Changes{db: at(500)}, evidence: evidence(unread, carried(db, 500)),
			want: freshness.Verdict{Outcome: freshness.Fresh},
		},
		"later than a Pod is known to run since": {
			changes: freshness.Changes{db: at(31), cfg: at(32)}, evidence: evidence(running(30)),
			want: freshness.Verdict{Outcome: freshness.Stale, Stale: freshness.Changes{db: at(31), cfg: at(32)}},
		},
		"a new one that a Pod provably lacks, beside one that was judged": {
			changes: freshness.Changes{db: at(31), cfg: at(5)}, evidence: evidence(unread, running(30), rolledOut(11), judged(cfg, 5)),
			want: freshness.Verdict{Outcome: freshness.Stale, Stale: freshness.Changes{db: at(31)}},
		},
		"a new one that the Pods may carry, beside one that was judged": {
			changes: freshness.Changes{db: at(29), cfg: at(5)}, evidence: evidence(unread, running(30), rolledOut(11), judged(cfg, 5)),
			want: freshness.Verdict{Outcome: freshness.NeedsRevision},
		},
		"judged before, which is no proof": {
			changes: freshness.Changes{cfg: at(5)}, evidence: evidence(unread, running(30), rolledOut(11), judged(cfg, 5)),
			want: freshness.Verdict{Outcome: freshness.NeedsRevision},
		},
		"one of them no later than a Pod is known to run since": {
			changes: freshness.Changes{db: at(31), cfg: at(30)}, evidence: evidence(running(30)),
			want: freshness.Verdict{Outcome: freshness.NeedsPods},
		},
		"later than a Pod is known to run since, which may be one of an older template": {
			changes:  freshness.Changes{db: at(31)},
			evidence: evidence(running(30), func(e *freshness.Evidence) { e.Rollout.Partial = true }),
			want:     freshness.Verdict{Outcome: freshness.NeedsPods},
		},
		"later than a Pod is known to run since, and the Pods say otherwise": {
			changes: freshness.Changes{db: at(31)}, evidence: evidence(pods(pod(32)), func(e *freshness.Evidence) { e.RunsSince = at(30) }),
			want: freshness.Verdict{Outcome: freshness.Fresh},
		},
		"covered without being listed, because the list was cut": {
			changes:  freshness.Changes{db: at(400), cfg: at(300)},
			evidence: evidence(unread, carried(cfg, 500), func(e *freshness.Evidence) { e.Carried.Through = at(400) }),
			want:     freshness.Verdict{Outcome: freshness.Fresh},
		},
		"newer than what the stamp covers": {
			changes:  freshness.Changes{db: at(500.000001)},
			evidence: evidence(carried(db, 500), pods(pod(20))),
			want:     freshness.Verdict{Outcome: freshness.Stale, Stale: freshness.Changes{db: at(500.000001)}},
		},
		"asks for the revision before the Pods": {
			changes: freshness.Changes{db: at(5)}, evidence: evidence(unread),
			want: freshness.Verdict{Outcome: freshness.NeedsRevision},
		},
		"does not ask for a revision that was rolled out before the change": {
			changes: freshness.Changes{db: at(12.5)}, evidence: evidence(unread, rolledOut(11)),
			want: freshness.Verdict{Outcome: freshness.NeedsPods},
		},
		"asks for a revision that was rolled out in the second before the change": {
			changes: freshness.Changes{db: at(12)}, evidence: evidence(unread, rolledOut(11)),
			want: freshness.Verdict{Outcome: freshness.NeedsRevision},
		},
		"asks for a revision that was rolled out between two changes": {
			changes: freshness.Changes{db: at(10), cfg: at(20)}, evidence: evidence(unread, rolledOut(11)),
			want: freshness.Verdict{Outcome: freshness.NeedsRevision},
		},
		"no newer than the revision": {
			changes: freshness.Changes{db: at(10)}, evidence: evidence(func(e *freshness.Evidence) { e.PodsRead = false }),
			want: freshness.Verdict{Outcome: freshness.Fresh},
		},
		"newer than the revision by less than a second": {
			changes: freshness.Changes{db: at(10.3)}, evidence: evidence(func(e *freshness.Evidence) { e.PodsRead = false }),
			want: freshness.Verdict{Outcome: freshness.NeedsPods},
		},
		"a partition makes the revision no evidence": {
			changes: freshness.Changes{db: at(5)},
			evidence: evidence(pods(pod(1)), func(e *freshness.Evidence) {
				e.Rollout.Partial = true
			}),
			want: freshness.Verdict{Outcome: freshness.Stale, Stale: freshness.Changes{db: at(5)}},
		},
		"OnDelete makes the revision no evidence": {
			changes: freshness.Changes{db: at(5)},
			evidence: evidence(pods(pod(1)), func(e *freshness.Evidence) {
				e.Rollout.OnDelete = true
			}),
			want: freshness.Verdict{Outcome: freshness.Stale, Stale: freshness.Changes{db: at(5)}},
		},
		"every Pod arrived after the change": {
			changes: freshness.Changes{db: at(20)}, evidence: evidence(pods(pod(20), pod(30))),
			want: freshness.Verdict{Outcome: freshness.Fresh},
		},
		"one Pod arrived before the change": {
			changes: freshness.Changes{db: at(25)}, evidence: evidence(pods(pod(20), pod(30))),
			want: freshness.Verdict{Outcome: freshness.Stale, Stale: freshness.Changes{db: at(25)}},
		},
		"a late list tells that one Pod is stale": {
			changes: freshness.Changes{db: at(25)}, evidence: evidence(pods(pod(20), pod(30)), late),
			want: freshness.Verdict{Outcome: freshness.Stale, Stale: freshness.Changes{db: at(25)}},
		},
		"a late list does not tell that all are fresh": {
			changes: freshness.Changes{db: at(20)}, evidence: evidence(pods(pod(20), pod(30)), late),
			want: freshness.Verdict{Outcome: freshness.NeedsPods},
		},
		"a Pod that arrived in the second of the change may have arrived before it": {
			changes: freshness.Changes{db: at(20.7)}, evidence: evidence(pods(pod(20))),
			want: freshness.Verdict{Outcome: freshness.Stale, Stale: freshness.Changes{db: at(20.7)}},
		},
		"only the stale sources are named": {
			changes: freshness.Changes{db: at(25), wish: at(10)}, evidence: evidence(pods(pod(20))),
			want: freshness.Verdict{Outcome: freshness.Stale, Stale: freshness.Changes{db: at(25)}},
		},
		"a Pod of an older template that does not read the source is no matter": {
			changes: freshness.Changes{db: at(25)}, evidence: evidence(pods(pod(30), freshness.Pod{CreatedAt: at(20), ArrivedAt: at(20)})),
			want: freshness.Verdict{Outcome: freshness.Fresh},
		},
		"in the second of the revision, and written before its template": {
			changes:  freshness.Changes{db: at(10.4)},
			evidence: evidence(pods(pod(10)), func(e *freshness.Evidence) { e.Preceding = freshness.Changes{db: at(10.4)} }),
			want:     freshness.Verdict{Outcome: freshness.Fresh},
		},
		"written before a template whose revision is older": {
			changes:  freshness.Changes{db: at(11.4)},
			evidence: evidence(pods(pod(11)), func(e *freshness.Evidence) { e.Preceding = freshness.Changes{db: at(11.4)} }),
			want:     freshness.Verdict{Outcome: freshness.Stale, Stale: freshness.Changes{db: at(11.4)}},
		},
		"in the second of a Pod's arrival, and judged when it came": {
			changes: freshness.Changes{db: at(20.9), cfg: at(21)}, evidence: evidence(pods(pod(20)), func(e *freshness.Evidence) { e.Settled = true }),
			want: freshness.Verdict{Outcome: freshness.Stale, Stale: freshness.Changes{cfg: at(21)}},
		},
		"no Pod runs, so none is stale": {
			changes: freshness.Changes{db: at(500)}, evidence: evidence(pods()),
			want: freshness.Verdict{Outcome: freshness.Fresh},
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			got := freshness.Judge(tc.changes, tc.evidence)
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("verdict (-want +got):\n%s", diff)
			}
		})
	}
}

func TestJudgeTemplateAsksWhetherAnotherRevisionWouldHelp(t *testing.T) {
	stuck := func(e *freshness.Evidence) { e.Rollout = rollout.State{}; e.PodsRead = false }
	for name, tc := range map[string]struct {
		change float64
		want   freshness.Outcome
	}{
		"a change the stuck revision was made after":  {change: 9, want: freshness.Fresh},
		"a change that came after the stuck revision": {change: 11, want: freshness.Stale},
	} {
		t.Run(name, func(t *testing.T) {
			got := freshness.JudgeTemplate(freshness.Changes{db: at(tc.change)}, evidence(stuck))
			if got.Outcome != tc.want {
				t.Errorf("outcome %v, want %v", got.Outcome, tc.want)
			}
		})
	}
}

func TestNewestOrdersChanges(t *testing.T) {
	changes := freshness.Changes{db: at(1), cfg: at(2), {Kind: v1alpha1.Secret, Name: "a"}: at(1)}
	want := []deps.Source{cfg, {Kind: v1alpha1.Secret, Name: "a"}, db}
	if diff := cmp.Diff(want, changes.Newest()); diff != "" {
		t.Errorf("order (-want +got):\n%s", diff)
	}
	if !changes.Latest().Equal(at(2)) {
		t.Errorf("latest %s, want %s", changes.Latest(), at(2))
	}
}

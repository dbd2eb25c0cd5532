package freshness_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

var noon = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

func at(seconds float64) time.Time { return noon.Add(time.Duration(seconds * float64(time.Second))) }

var (
	db  = sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}
	cfg = sourceref.Source{Kind: v1alpha1.ConfigMap, Name: "cfg"}

	manual = sourceref.Source{Kind: v1alpha1.Manual, Name: "jane"}

	references = []sourceref.Reference{{Source: cfg}, {Source: db}}
)

// pod was created and scheduled at some second.
func pod(second float64) freshness.Pod {
	return freshness.Pod{CreatedAt: at(second), ScheduledAt: at(second), SourceRefs: references}
}

// evidence of a complete rollout: the workload made at 0 s, its revision at 10 s.
func evidence(change ...func(*freshness.Evidence)) freshness.Evidence {
	e := freshness.Evidence{
		CreatedAt:   at(0),
		RolloutDone: true,
		Revision:    &rollout.Revision{Name: "web-1", CreatedAt: at(10)},
	}
	for _, c := range change {
		c(&e)
	}
	return e
}

func pods(p ...freshness.Pod) func(*freshness.Evidence) {
	return func(e *freshness.Evidence) { e.Pods = p }
}

func check(changes freshness.Changes, e freshness.Evidence) freshness.ChangeResults {
	return freshness.Check(e, changes).Of(changes)
}

func TestTheProofOfAChange(t *testing.T) {
	coveredByRestart := func(source sourceref.Source, seconds float64) func(*freshness.Evidence) {
		return func(e *freshness.Evidence) { e.CoveredByRestart.Changes = freshness.Changes{source: at(seconds)} }
	}
	beforeTemplate := func(seconds float64) func(*freshness.Evidence) {
		return func(e *freshness.Evidence) { e.WrittenBeforeTemplate = freshness.Changes{db: at(seconds)} }
	}
	cutAt400 := func(e *freshness.Evidence) { e.CoveredByRestart.Through = at(400) }
	partition := func(e *freshness.Evidence) { e.Partitioned = true }
	onDelete := func(e *freshness.Evidence) { e.OnDelete = true }
	rolling := func(e *freshness.Evidence) { e.RolloutDone = false }
	acceptsSameSecond := func(e *freshness.Evidence) { e.AcceptsSameSecond = true }
	for name, tc := range map[string]struct {
		changedAt  float64
		evidence   freshness.Evidence
		want       freshness.Proof
		inTemplate bool
	}{
		"KICK's restart covers it, whatever the clocks say":             {500, evidence(pods(pod(20)), coveredByRestart(db, 500)), freshness.ByRestart, true},
		"the restart covers it in the part that was cut":                {400, evidence(pods(pod(20)), coveredByRestart(cfg, 500), cutAt400), freshness.ByRestart, true},
		"it is newer than what the restart covers":                      {500.000001, evidence(pods(pod(20)), coveredByRestart(db, 500)), freshness.Unproven, false},
		"the restart has not reached all Pods":                          {500, evidence(pods(pod(20)), coveredByRestart(db, 500), rolling), freshness.Unproven, true},
		"it is no newer than the revision":                              {10, evidence(pods(pod(10))), freshness.ByRevision, true},
		"it is newer than the revision by less than a second":           {10.3, evidence(pods(pod(10))), freshness.Unproven, false},
		"it is in the second of the revision, and before the template":  {10.4, evidence(pods(pod(10)), beforeTemplate(10.4)), freshness.ByRevision, true},
		"it is before a template whose revision is older":               {11.4, evidence(pods(pod(11)), beforeTemplate(11.4)), freshness.Unproven, false},
		"a partition keeps a Pod from before the revision":              {5, evidence(pods(pod(1)), partition), freshness.Unproven, true},
		"OnDelete keeps a Pod from before the revision":                 {5, evidence(pods(pod(1)), onDelete), freshness.Unproven, true},
		"a rollout keeps a Pod from before the revision":                {5, evidence(pods(pod(1)), rolling), freshness.Unproven, true},
		"the revision was recreated around an older Pod":                {5, evidence(pods(pod(20), pod(1))), freshness.Unproven, false},
		"only a terminating Pod is older than the revision":             {5, evidence(pods(pod(20), terminating(pod(1)))), freshness.ByRevision, true},
		"every Pod was scheduled after it":                              {20, evidence(pods(pod(20), pod(30))), freshness.ByPods, false},
		"one Pod was scheduled before it":                               {25, evidence(pods(pod(20), pod(30))), freshness.Unproven, false},
		"a Pod was scheduled in its second":                             {20.7, evidence(pods(pod(20))), freshness.Unproven, false},
		"it is in the second of the revision, and KICK checked it then": {10.9, evidence(pods(pod(10)), acceptsSameSecond), freshness.ByPods, false},
		"it is a second after the revision, and KICK checked it then":   {11, evidence(pods(pod(10)), acceptsSameSecond), freshness.Unproven, false},
		"no check has accepted a later Pod from its second":             {20.9, evidence(pods(pod(20)), acceptsSameSecond), freshness.Unproven, false},
		"no check has accepted a Pod from its second with OnDelete":     {10.9, evidence(pods(pod(10)), acceptsSameSecond, onDelete), freshness.Unproven, false},
		"no check has accepted a Pod from before the revision":          {5.9, evidence(pods(pod(5)), acceptsSameSecond, rolling), freshness.Unproven, true},
		"the older Pod does not read the source":                        {25, evidence(pods(pod(30), freshness.Pod{CreatedAt: at(20), ScheduledAt: at(20)})), freshness.ByPods, false},
		"no Pod runs":                                                   {500, evidence(), freshness.ByPods, false},
	} {
		t.Run(name, func(t *testing.T) {
			got := check(freshness.Changes{db: at(tc.changedAt)}, tc.evidence)[0]
			if got.Proof != tc.want || got.InTemplate != tc.inTemplate {
				t.Errorf("proof %s, in the template: %t; want %s, %t", got.Proof, got.InTemplate, tc.want, tc.inTemplate)
			}
		})
	}
}

// A request also ends while stale Pods are left below a partition.
func TestTheEndOfARequestConfirmsNoRevertBelowAPartition(t *testing.T) {
	for partitioned, want := range map[bool]freshness.Proof{false: freshness.ByPods, true: freshness.Unproven} {
		restarted := pod(20)
		restarted.SourceRefs = []sourceref.Reference{{Source: db, Readers: []sourceref.Reader{{Container: "app"}}}}
		restarted.Starts = freshness.ContainerStarts{"app": {First: at(21), Current: at(40)}}
		e := evidence(pods(restarted))
		e.Partitioned = partitioned
		e.SameContentPeriods = map[sourceref.Source][]sourcerecord.Span{db: {{Since: at(1), Until: at(30)}}}
		e.CoveredByEnd.Changes = freshness.Changes{db: at(50)}
		if got := check(e.CoveredByEnd.Changes, e)[0].Proof; got != want {
			t.Errorf("partitioned %t: proof %s, want %s", partitioned, got, want)
		}
	}
}

func TestOneCheckServesSeveralChangesOfASource(t *testing.T) {
	earlier := freshness.Changes{db: at(15), manual: at(25)}
	later := freshness.Changes{db: at(25)}
	results := freshness.Check(evidence(pods(pod(20))), earlier, later)
	if diff := cmp.Diff(freshness.Changes{manual: at(25)}, results.Of(earlier).Unproven().Changes()); diff != "" {
		t.Errorf("unproven among the earlier changes (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(later, results.Of(later).Unproven().Changes()); diff != "" {
		t.Errorf("unproven among the later changes (-want +got):\n%s", diff)
	}
}

func TestNewestFirstOrdersChanges(t *testing.T) {
	changes := freshness.Changes{db: at(1), cfg: at(2), {Kind: v1alpha1.Secret, Name: "a"}: at(1)}
	want := []sourceref.Source{cfg, {Kind: v1alpha1.Secret, Name: "a"}, db}
	if diff := cmp.Diff(want, changes.NewestFirst()); diff != "" {
		t.Errorf("order (-want +got):\n%s", diff)
	}
	if !changes.Latest().Equal(at(2)) {
		t.Errorf("latest %s, want %s", changes.Latest(), at(2))
	}
}

// The ledger keeps few versions, so the period in which a Pod was scheduled may be gone.
func TestAConfirmedRevertStaysConfirmedForPodsFromBeforeAllPeriods(t *testing.T) {
	for confirmedAt, want := range map[float64]freshness.Proof{50: freshness.ByPods, 40: freshness.Unproven} {
		e := evidence(pods(pod(20)))
		e.SameContentPeriods = map[sourceref.Source][]sourcerecord.Span{db: {{Since: at(30), Until: at(40)}}}
		e.CoveredByEnd.Changes = freshness.Changes{db: at(confirmedAt)}
		if got := check(freshness.Changes{db: at(50)}, e)[0].Proof; got != want {
			t.Errorf("confirmed at %v s: proof %s, want %s", confirmedAt, got, want)
		}
	}
}

// The content was first written at 20.5 s and replaced at 30 s, and has returned at 50 s.
func TestWhatShowsThatAPodFromTheSecondOfEarlierContentHadIt(t *testing.T) {
	byRestart := func(e *freshness.Evidence) { e.CoveredByRestart.Changes = freshness.Changes{db: at(25)} }
	byRequest := func(e *freshness.Evidence) { e.CoveredByEnd.Changes = freshness.Changes{db: at(25)} }
	partitioned := func(e *freshness.Evidence) { e.Partitioned = true }
	for name, tc := range map[string]struct {
		edits []func(*freshness.Evidence)
		want  freshness.Proof
	}{
		"nothing":                     {nil, freshness.Unproven},
		"a restart":                   {[]func(*freshness.Evidence){byRestart}, freshness.ByPods},
		"a restart above a partition": {[]func(*freshness.Evidence){byRestart, partitioned}, freshness.Unproven},
		"a request":                   {[]func(*freshness.Evidence){byRequest}, freshness.ByPods},
		"a request above a partition": {[]func(*freshness.Evidence){byRequest, partitioned}, freshness.Unproven},
	} {
		e := evidence(append(tc.edits, pods(pod(20)))...)
		e.SameContentPeriods = map[sourceref.Source][]sourcerecord.Span{db: {{Since: at(20.5), Until: at(30)}}}
		if got := check(freshness.Changes{db: at(50)}, e)[0].Proof; got != tc.want {
			t.Errorf("%s: proof %s, want %s", name, got, tc.want)
		}
	}
}

func TestTheStalePodsAreTheOlderPodsOfAChangeWithoutAProof(t *testing.T) {
	older := pod(15)
	older.Name = "older"
	newer := pod(25)
	newer.Name = "newer"
	changes := freshness.Changes{db: at(20)}
	e := evidence(pods(older, newer))
	if diff := cmp.Diff(map[string]bool{"older": true, "newer": false}, check(changes, e)[0].StalePods()); diff != "" {
		t.Errorf("without a proof (-want +got):\n%s", diff)
	}
	e.CoveredByRestart.Changes = changes
	if diff := cmp.Diff(map[string]bool{"older": false, "newer": false}, check(changes, e)[0].StalePods()); diff != "" {
		t.Errorf("after a restart (-want +got):\n%s", diff)
	}
}

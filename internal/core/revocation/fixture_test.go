package revocation

import (
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/credential"
	"github.com/kick-dev/kick/internal/core/podreport"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

var db = sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}

func at(second int) time.Time { return time.Date(2026, 11, 30, 4, 0, second, 0, time.UTC) }

// look is one snapshot, by default at second 1000. The Secret db was created at 0 and got its new value at 200, without KICK. The only Pod
// of deployment/web was scheduled at 300.
type look struct {
	Scan
	source Source
	pod    Pod
	// automatic is that of the consumer. unlisted hides the source, and unused its Pod.
	automatic, unlisted, unused bool
}

type edit func(*look)

func snapshotOf(goal Goal, edits ...edit) (snapshot Snapshot) {
	l := look{
		Complete: true,
		source: Source{
			Key: Key{Namespace: "shop", Source: db}, Timestamps: Timestamps{Present: true, Created: at(0)},
			Values: Values{Keys: []string{"password"}},
		},
	}
	for _, apply := range append([]edit{seenAt(1000), version("20"), written(200), scheduled(300), compares(credential.Equal)}, edits...) {
		apply(&l)
	}
	if !l.unused {
		l.source.Consumers = []Consumer{{Owner: "deployment/web", Pods: []Pod{l.pod}, Automatic: l.automatic}}
		l.Pods = []ListedPod{{UID: l.pod.UID, Namespace: "shop", Owner: "deployment/web", ReadsOldValue: l.Places > 0}}
	}
	if !l.unlisted {
		l.Sources = []Source{l.source}
	}
	if goal.OldValue {
		snapshot.Search = l.Scan
		snapshot.Search.Sources = slices.Clone(l.Sources)
		for n := range snapshot.Search.Sources {
			snapshot.Search.Sources[n].Values.Comparisons = nil // A search has no expected values.
		}
	}
	if goal.named() {
		snapshot.Copies = l.Scan
	}
	return snapshot
}

func all(edits ...edit) edit {
	return func(l *look) {
		for _, apply := range edits {
			apply(l)
		}
	}
}

func seenAt(second int) edit {
	return func(l *look) {
		l.StartedAt = at(second)
		l.EndedBy = at(second + 1)
	}
}

func written(second int) edit {
	return func(l *look) {
		l.source.Timestamps.LastWrite = at(second)
		l.source.Timestamps.LastOfAny = at(second)
	}
}

// scheduled gives each time its own Pod.
func scheduled(second int) edit {
	return func(l *look) {
		l.pod = Pod{UID: types.UID(at(second).String()), Version: "99", ScheduledAt: at(second), State: podreport.UpToDate}
	}
}

func compares(result credential.Comparison) edit {
	return func(l *look) { l.source.Values.Comparisons = map[string]credential.Comparison{"password": result} }
}

func version(v string) edit           { return func(l *look) { l.source.Version = v } }
func state(s podreport.PodState) edit { return func(l *look) { l.pod.State = s } }

func history(s sourcerecord.RotationState) edit {
	return all(recorded, func(l *look) { l.source.Rotation.State = s })
}

func recorded(l *look) {
	l.source.Record = Record{Current: true, SawLastChange: true, ChangedAt: l.source.Timestamps.LastWrite}
	l.source.Rotation.Compared = true
}

// beforeChange is the cluster at second 100, with a Pod from second 50.
func beforeChange(l *look) {
	all(seenAt(100), version("10"), written(0), scheduled(50), compares(credential.Different))(l)
	l.source.Values.WithOldValue = []string{"password"}
	l.Places = 1
}

// later is the end of RemovalGrace, after a snapshot at the default time.
func later(l *look) { seenAt(1000 + int(RemovalGrace.Seconds()))(l) }

func asIs(*look)          {}
func byFlux(l *look)      { l.source.Timestamps.MergingWriter = "kustomize-controller" }
func noTimestamp(l *look) { l.source.Timestamps.Present = false }
func noKey(l *look)       { l.source.Values = Values{} }
func missing(l *look)     { l.source = Source{Key: l.source.Key, Missing: true} }
func unused(l *look)      { l.unused = true }
func unlisted(l *look)    { l.unlisted = true }
func unread(l *look)      { l.source.Record.Unread = true }
func cached(l *look)      { l.source.MayBeCached = true }
func forbidden(l *look)   { l.Complete = false }
func misspelt(l *look)    { l.Misspelt = []string{"a typo"} }
func tooLarge(l *look)    { l.source.Values.TooLarge = []string{"dump.gz"} }
func switching(l *look)   { l.source.Switching = []string{"deployment/api"} }
func unfinished(l *look) {
	l.source.Rollouts = []Rollout{{Owner: "deployment/web", Crashes: Crashes{Crashing: []string{"web-1"}}}}
}

// row has one edit for each snapshot of a wait, and the last decision.
type row struct {
	looks    []edit
	result   Result
	findings []Kind
}

func decideAll(goal Goal, looks []edit) (decision Decision) {
	for _, edit := range looks {
		decision = Decide(goal, decision.Memory, snapshotOf(goal, edit))
		if decision.Result == Recheck {
			decision = Decide(goal, decision.Memory, snapshotOf(goal, edit))
		}
	}
	return decision
}

func kindsOf(findings Findings) (kinds []Kind) {
	for _, finding := range findings {
		kinds = append(kinds, finding.Kind)
	}
	return kinds
}

func checkRows(t *testing.T, goal Goal, rows map[string]row) {
	t.Helper()
	for name, want := range rows {
		if got := decideAll(goal, want.looks); got.Result != want.result || !slices.Equal(kindsOf(got.Findings), want.findings) {
			t.Errorf("%s: result %d with %v, want %d with %v", name, got.Result, kindsOf(got.Findings), want.result, want.findings)
		}
	}
}

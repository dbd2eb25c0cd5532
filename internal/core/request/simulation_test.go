package request_test

import (
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

var settingsMap = sourceref.Source{Kind: v1alpha1.ConfigMap, Name: "settings"}

// write changes a source now, as the ledger records it.
func (w *fixture) write(source sourceref.Source) {
	if w.facts.LastChanges == nil {
		w.facts.LastChanges = map[sourceref.Source][]time.Time{}
	}
	last := slices.Insert(w.facts.LastChanges[source], 0, w.now)
	w.facts.Changes[source] = w.now
	w.facts.LastChanges[source] = last[:min(len(last), 4)]
}

// simulation plays a world with the default policy, second by second. KICK remembers nothing from one second to the next, like a new leader.
type simulation struct {
	*fixture
	second int
	// rollout is how many seconds a rollout takes.
	rollout  int
	restarts []int
	// longestWait is the longest time from a change to its restart, and said the last message of the minimum interval.
	longestWait           int
	lastMessage           string
	staleSince, recheckAt time.Time
}

func newSimulation(t *testing.T, rolloutSeconds int) *simulation {
	t.Helper()
	w := newFixture(t)
	w.now = w.now.Add(time.Millisecond) // On a full second, a stamp is a nanosecond later, and its interval ends after a tick.
	w.manage(false, v1alpha1.Restart{
		QuietPeriod: durationOf(5 * time.Second), MaxQuiet: durationOf(time.Minute), MinInterval: durationOf(30 * time.Second),
		RolloutDeadline: durationOf(15 * time.Minute),
	})
	w.references = append(w.references, sourceref.Reference{Source: settingsMap, Readers: w.references[0].Readers})
	w.facts.Changes[db], w.facts.Changes[settingsMap] = at(-30), at(-30)
	w.facts.Writers = map[sourceref.Source]string{db: "operator"}
	return &simulation{fixture: w, rollout: rolloutSeconds}
}

// every is a writer with its own schedule.
func (r *simulation) every(period int, source sourceref.Source) func() {
	return func() {
		if r.second%period == 0 {
			r.write(source)
		}
	}
}

// sinceRestart is the age of the last restart in seconds, negative for none.
func (r *simulation) sinceRestart() int {
	if len(r.restarts) == 0 {
		return -1
	}
	return r.second - r.restarts[len(r.restarts)-1]
}

// play calls the writers in each of some seconds. KICK decides after an event, and when it has asked to.
func (r *simulation) play(seconds int, writers ...func()) {
	r.t.Helper()
	for i := range seconds {
		rolledOut := r.sinceRestart() == r.rollout
		if rolledOut {
			r.facts.Rollout = rollout.State{Complete: true}
		}
		for _, writer := range writers {
			writer()
		}
		changed := r.facts.Changes.Latest().Equal(r.now)
		if changed && r.staleSince.IsZero() {
			r.staleSince = r.now
		}
		restartRecord := !r.recheckAt.IsZero() && !r.now.Before(r.recheckAt)
		if i == 0 || rolledOut || changed || restartRecord {
			r.reconcile()
		}
		r.second++
		r.advance(1)
	}
}

func (r *simulation) reconcile() {
	r.t.Helper()
	r.facts.IssuedStamp = ""
	step := r.decide()
	if step.Stamp != "" {
		r.issue(step.Stamp)
		r.startPods(r.now.Sub(noon).Seconds())
		step = r.decide()
		if r.restarts = append(r.restarts, r.second); !r.staleSince.IsZero() {
			r.longestWait = max(r.longestWait, int(r.now.Sub(r.staleSince).Seconds()))
			r.staleSince = time.Time{}
		}
	}
	if r.recheckAt = step.RecheckAt; r.reason() == v1alpha1.ReasonMinInterval {
		r.lastMessage = r.status.Gate.Message
	}
}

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
func (f *fixture) write(source sourceref.Source) {
	if f.facts.LastChanges == nil {
		f.facts.LastChanges = map[sourceref.Source][]time.Time{}
	}
	last := slices.Insert(f.facts.LastChanges[source], 0, f.now)
	f.facts.Changes[source] = f.now
	f.facts.LastChanges[source] = last[:min(len(last), 4)]
}

// simulation runs a fixture with the default policy, second by second. KICK keeps no memory from one second to the next, like a new leader.
type simulation struct {
	*fixture
	second int
	// rollout is how many seconds a rollout takes.
	rollout  int
	restarts []int
	// longestWait is the longest time from a change to its restart, and lastMessage the last message of the minimum interval.
	longestWait           int
	lastMessage           string
	staleSince, recheckAt time.Time
}

func newSimulation(t *testing.T, rolloutSeconds int) *simulation {
	t.Helper()
	if testing.Short() {
		t.Skip("a simulation takes most of a second")
	}
	f := newFixture(t)
	f.now = f.now.Add(time.Millisecond) // On a full second, a stamp is a nanosecond later, and its interval ends after a tick.
	f.manage(false, v1alpha1.Restart{
		QuietPeriod: durationOf(5 * time.Second), MaxQuiet: durationOf(time.Minute), MinInterval: durationOf(30 * time.Second),
		RolloutDeadline: durationOf(15 * time.Minute),
	})
	f.references = append(f.references, sourceref.Reference{Source: settingsMap, Readers: f.references[0].Readers})
	f.facts.Changes[db] = at(-30)
	f.facts.Changes[settingsMap] = at(-30)
	f.facts.Writers = map[sourceref.Source]string{db: "operator"}
	return &simulation{fixture: f, rollout: rolloutSeconds}
}

// every is a writer with its own schedule.
func (s *simulation) every(period int, source sourceref.Source) func() {
	return func() {
		if s.second%period == 0 {
			s.write(source)
		}
	}
}

// sinceRestart is the age of the last restart in seconds, negative for none.
func (s *simulation) sinceRestart() int {
	if len(s.restarts) == 0 {
		return -1
	}
	return s.second - s.restarts[len(s.restarts)-1]
}

// play calls the writers in each of some seconds. KICK decides after an event, and at its RecheckAt.
func (s *simulation) play(seconds int, writers ...func()) {
	s.t.Helper()
	for i := range seconds {
		rolledOut := s.sinceRestart() == s.rollout
		if rolledOut {
			s.facts.Rollout = rollout.State{Complete: true}
		}
		for _, writer := range writers {
			writer()
		}
		changed := s.facts.Changes.Latest().Equal(s.now)
		if changed && s.staleSince.IsZero() {
			s.staleSince = s.now
		}
		recheckDue := !s.recheckAt.IsZero() && !s.now.Before(s.recheckAt)
		if i == 0 || rolledOut || changed || recheckDue {
			s.reconcile()
		}
		s.second++
		s.advance(1)
	}
}

func (s *simulation) reconcile() {
	s.t.Helper()
	s.facts.IssuedStamp = ""
	step := s.decide()
	if step.Stamp != "" {
		s.issue(step.Stamp)
		s.startPods(s.now.Sub(noon).Seconds())
		step = s.decide()
		s.restarts = append(s.restarts, s.second)
		if !s.staleSince.IsZero() {
			s.longestWait = max(s.longestWait, int(s.now.Sub(s.staleSince).Seconds()))
			s.staleSince = time.Time{}
		}
	}
	s.recheckAt = step.RecheckAt
	if s.reason() == v1alpha1.ReasonMinInterval {
		s.lastMessage = s.status.Gate.Message
	}
}

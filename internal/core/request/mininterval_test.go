package request_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// A restart that is decided anew, since its source changed once more before the stamp was written, is still one in a row.
func TestARestartThatIsDecidedAgainKeepsItsBackoffLevel(t *testing.T) {
	w := newFixture(t)
	w.manage(false, v1alpha1.Restart{MinInterval: durationOf(30 * time.Second)})
	var distances []time.Duration
	last := w.now
	for end := w.now.Add(15 * time.Minute); w.now.Before(end); w.advance(1) {
		w.write(db)
		if w.decide().Stamp == "" {
			continue
		}
		w.advance(1)
		w.write(db)
		step := w.decide()
		distances = append(distances, w.now.Sub(last).Truncate(10*time.Second))
		last = w.now
		w.issue(step.Stamp)
		w.decide()
		w.complete()
	}
	want := []time.Duration{0, 30 * time.Second, time.Minute, 2 * time.Minute, 4 * time.Minute, 5 * time.Minute}
	if diff := cmp.Diff(want, distances); diff != "" {
		t.Errorf("distances of the restarts (-want +got):\n%s", diff)
	}
}

// The quiet period and the place in a row begin with the change, and not with the failure before it.
func TestAChangeLongAfterAFailureResetsTheBackoff(t *testing.T) {
	w := newFixture(t)
	quiet := withQuietPeriod()
	quiet.MinInterval = durationOf(30 * time.Second)
	w.manage(false, quiet)
	w.advance(10)
	w.kick()
	w.decide()
	w.facts.Rollout.Failed = true
	w.decide()
	w.advance(2 * 3600)
	w.write(db)
	w.decide()
	w.advance(5)
	w.kick()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutFailed", "WaitingForGate/QuietPeriod", "Executing/Stamping")
	if got := w.status.CurrentRollout.Streak; got != 0 {
		t.Errorf("%d in a row, two hours after the last restart", got)
	}
}

// A typo and its correction are two changes, and worth no warning.
func TestFlappingIsReportedFromTheThirdRestartInARow(t *testing.T) {
	w := newFixture(t)
	w.manage(false, v1alpha1.Restart{MinInterval: durationOf(30 * time.Second)})
	var reported []bool
	for second := range 120 {
		if w.advance(1); second%20 == 0 {
			w.write(db)
		}
		if step := w.decide(); step.Stamp != "" {
			reported = append(reported, requeststatus.Flapping(w.status.CurrentRollout))
			w.issue(step.Stamp)
			w.decide()
			w.complete()
		}
	}
	if diff := cmp.Diff([]bool{false, false, true}, reported); diff != "" {
		t.Errorf("flapping at each restart (-want +got):\n%s", diff)
	}
}

func TestASourceThatFlapsIsRestartedAtGrowingIntervals(t *testing.T) {
	for _, period := range []int{1, 20} {
		r := newSimulation(t, 3)
		r.play(1200, r.every(period, db))
		for i, want := range []int{30, 60, 120, 240, 300, 300} {
			if got := r.restarts[i+1] - r.restarts[i]; got < want || got > want+60 {
				t.Fatalf("a change every %d s: restarts at %v", period, r.restarts)
			}
		}
		if writers := r.status.CurrentRollout.StreakWriters; writers != "operator (Secret db)" || !strings.Contains(r.lastMessage, writers) {
			t.Errorf("the writers are %q, and the last wait said %q", writers, r.lastMessage)
		}
	}
}

func TestTheLongerIntervalEndsWithTheFlapping(t *testing.T) {
	for name, tc := range map[string]struct {
		then   func(*simulation)
		within int
	}{
		"the source pauses":      {func(r *simulation) { r.play(31) }, 31},
		"another source changes": {func(r *simulation) { r.write(settingsMap); r.play(12, r.every(10, db)) }, 12},
	} {
		t.Run(name, func(t *testing.T) {
			r := newSimulation(t, 3)
			r.play(600, r.every(10, db))
			before := len(r.restarts)
			if tc.then(r); len(r.restarts) != before+1 {
				t.Errorf("restarts at %v, and none in the last %d s", r.restarts, tc.within)
			}
		})
	}
}

func TestARegularRenewalIsNotDelayedByEarlierBackoff(t *testing.T) {
	for name, before := range map[string]func(*simulation, func()){
		"nothing": func(*simulation, func()) {},
		"an edit right after a restart": func(r *simulation, renew func()) {
			r.play(7, renew)
			r.write(settingsMap)
		},
		"a manual restart": func(r *simulation, renew func()) {
			r.play(30, renew)
			r.requestManualRestart("alice", false)
		},
		"a long backoff": func(r *simulation, _ func()) { r.play(810, r.every(1, db)); r.play(30) },
		"a streak of an older release": func(r *simulation, renew func()) {
			r.play(20, renew)
			r.status.CurrentRollout.Streak = 7
		},
	} {
		for _, period := range []int{35, 40, 60} {
			t.Run(fmt.Sprintf("%s, every %d s", name, period), func(t *testing.T) {
				r := newSimulation(t, 3)
				renew := r.every(period, db)
				before(r, renew)
				start := r.second
				r.play(900, renew)
				first := slices.IndexFunc(r.restarts, func(at int) bool { return at >= start })
				for i := first; i < len(r.restarts); i++ {
					atOnce := r.restarts[i]%period == 5
					catchingUp := i > 0 && r.restarts[i]-r.restarts[i-1] == 30 && i-first < 6
					if !atOnce && !catchingUp && r.restarts[i] > start+5 {
						t.Fatalf("from %d on, restarts at %v", start, r.restarts)
					}
				}
				if len(r.restarts)-first < 900/period {
					t.Errorf("from %d on, restarts at %v", start, r.restarts)
				}
			})
		}
	}
}

func TestTwoRegularSourcesWaitNoLongerThanTheMinimumInterval(t *testing.T) {
	for offset := 1; offset < 40; offset += 6 {
		r := newSimulation(t, 3)
		r.play(900, r.every(40, db), func() {
			if r.second%40 == offset {
				r.write(settingsMap)
			}
		})
		if r.longestWait > 35 || r.status.CurrentRollout.Streak > 0 {
			t.Errorf("%d s apart: a change waited %d s; restarts at %v", offset, r.longestWait, r.restarts)
		}
	}
}

func TestSeveralWritesOfOneRenewalAreNoFlapping(t *testing.T) {
	for _, writes := range []int{2, 6} {
		r := newSimulation(t, 3)
		r.play(600, func() {
			if r.second%45 < writes {
				r.write(db)
			}
		})
		if r.longestWait > writes+5 {
			t.Errorf("%d writes: a change waited %d s; restarts at %v", writes, r.longestWait, r.restarts)
		}
	}
}

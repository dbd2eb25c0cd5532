package request_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// C049: whoever writes a source every second gets few restarts, at growing distances.
func TestASourceThatFlapsIsRestartedAtGrowingIntervals(t *testing.T) {
	w := newWorld(t)
	w.manage(false, v1alpha1.Restart{MinInterval: lasting(30 * time.Second)})
	w.facts.Writers = map[deps.Source]string{db: "left, right"}
	var distances []time.Duration
	last := w.now
	for end := w.now.Add(15 * time.Minute); w.now.Before(end); w.pass(1) {
		w.facts.Changes[db] = w.now
		step := w.decide()
		if w.status.CurrentRollout != nil && w.status.CurrentRollout.Streak > 0 && w.reason() == v1alpha1.ReasonMinInterval &&
			!strings.Contains(w.status.Gate.Message, "left, right (Secret db)") {
			t.Fatalf("the message does not name the writers: %s", w.status.Gate.Message)
		}
		if step.Stamp == "" {
			continue
		}
		distances = append(distances, w.now.Sub(last))
		last = w.now
		w.issue(step.Stamp)
		w.decide()
		w.complete()
	}
	want := []time.Duration{0, 30 * time.Second, time.Minute, 2 * time.Minute, 4 * time.Minute}
	if diff := cmp.Diff(want, distances); diff != "" {
		t.Errorf("distances of the restarts (-want +got):\n%s", diff)
	}
	w.pass(3600)
	w.kick()
	w.complete()
	w.decide()
	w.pass(3600)
	w.facts.Changes[db] = w.now
	w.kick()
	if w.status.CurrentRollout.Streak != 0 {
		t.Errorf("streak %d after an hour of rest", w.status.CurrentRollout.Streak)
	}
}

// A restart that is decided anew, since its source changed once more before the stamp was written, is still one in a row.
func TestARestartThatIsDecidedAnewKeepsItsPlaceInARow(t *testing.T) {
	w := newWorld(t)
	w.manage(false, v1alpha1.Restart{MinInterval: lasting(30 * time.Second)})
	var distances []time.Duration
	last := w.now
	for end := w.now.Add(15 * time.Minute); w.now.Before(end); w.pass(1) {
		w.facts.Changes[db] = w.now
		if w.decide().Stamp == "" {
			continue
		}
		w.pass(1)
		w.facts.Changes[db] = w.now
		step := w.decide()
		distances = append(distances, w.now.Sub(last).Truncate(10*time.Second))
		last = w.now
		w.issue(step.Stamp)
		w.decide()
		w.complete()
	}
	want := []time.Duration{0, 30 * time.Second, time.Minute, 2 * time.Minute, 4 * time.Minute}
	if diff := cmp.Diff(want, distances); diff != "" {
		t.Errorf("distances of the restarts (-want +got):\n%s", diff)
	}
}

// The quiet period and the place in a row begin with the change, and not with the failure before it.
func TestAChangeLongAfterAFailureIsTheFirstOfItsKind(t *testing.T) {
	w := newWorld(t)
	quiet := quietly()
	quiet.MinInterval = lasting(30 * time.Second)
	w.manage(false, quiet)
	w.pass(10)
	w.kick()
	w.decide()
	w.facts.Rollout.Failed = true
	w.decide()
	w.pass(2 * 3600)
	w.facts.Changes[db] = w.now
	w.decide()
	w.pass(5)
	w.kick()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutFailed", "WaitingForGate/QuietPeriod", "Executing/Stamping")
	if got := w.status.CurrentRollout.Streak; got != 0 {
		t.Errorf("%d in a row, two hours after the last restart", got)
	}
}

// fight has a source change each second for ten minutes, and then rest until the last change has had its restart.
func (w *world) fight() {
	w.t.Helper()
	w.manage(false, v1alpha1.Restart{MinInterval: lasting(30 * time.Second)})
	for end := w.now.Add(10 * time.Minute); w.now.Before(end); w.pass(1) {
		w.facts.Changes[db] = w.now
		if step := w.decide(); step.Stamp != "" {
			w.issue(step.Stamp)
			w.decide()
			w.complete()
		}
	}
	w.pass(600)
	w.kick()
	w.decide()
	w.pass(5)
	w.complete()
	w.decide()
}

func TestAnOldFightIsForgottenAlsoWhereSomebodyRestartsInBetween(t *testing.T) {
	for name, restart := range map[string]func(*world){
		"through KICK": func(w *world) {
			w.ask("alice", false)
			w.kick()
			w.decide()
		},
		"with kubectl": func(w *world) {
			w.facts.Stamp = w.now.Format(time.RFC3339)
			w.revision = rollout.Revision{Name: "web-9", CreatedAt: w.now.Truncate(time.Second)}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.settings.TTL = 24 * time.Hour
			w.fight()
			w.pass(3 * 3600)
			restart(w)
			w.pass(5)
			w.complete()
			w.decide()
			w.pass(60)
			w.facts.Changes[db] = w.now
			w.pass(1)
			w.kick()
		})
	}
}

// A container that exits by itself reads the change that a restart was decided for.
func TestARestartThatIsNotNeededAfterAllKeepsTheRow(t *testing.T) {
	w := newWorld(t)
	w.fight()
	row := w.status.CurrentRollout.Streak
	w.pass(60)
	w.facts.Changes[db] = w.now
	w.decide()
	w.pass(1800)
	if w.decide().Stamp == "" {
		t.Fatalf("no stamp in %s", w.steps[len(w.steps)-1])
	}
	w.pass(1)
	w.startPods(w.now.Sub(noon).Seconds())
	w.decide()
	if got := w.status.CurrentRollout.Streak; row < 3 || got < row {
		t.Errorf("%d in a row after %d: %s", got, row, w.steps[len(w.steps)-1])
	}
}

func TestAnOldFightIsForgottenAlsoAfterAnEndWithoutARestart(t *testing.T) {
	w := newWorld(t)
	w.settings.TTL = 24 * time.Hour
	w.fight()
	somebodyRestarts := func() {
		w.facts.Stamp = w.now.Format(time.RFC3339)
		w.revision = rollout.Revision{Name: "web-9", CreatedAt: w.now.Truncate(time.Second)}
		w.complete()
	}
	w.pass(60)
	w.facts.Changes[db] = w.now
	w.decide()
	w.pass(5)
	somebodyRestarts()
	w.pass(3600)
	w.decide() // NoLongerRequired
	w.pass(8 * 3600)
	somebodyRestarts()
	w.pass(60)
	w.facts.Changes[db] = w.now
	w.pass(1)
	w.kick()
}

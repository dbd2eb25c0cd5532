package request_test

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// podsWrite is a workload that writes db some seconds after each restart.
func (r *simulation) podsWrite(lags ...int) func() {
	return func() {
		if slices.Contains(lags, r.sinceRestart()) {
			r.write(db)
		}
	}
}

func TestAWorkloadThatWritesItsOwnSourceStopsRestarting(t *testing.T) {
	for name, tc := range map[string]struct {
		rollout int
		lags    []int
	}{
		"at its start":                   {3, []int{2}},
		"a while after it is ready":      {3, []int{20}},
		"early in a slow rollout":        {100, []int{2}},
		"at the end of a slow rollout":   {100, []int{99}},
		"right after a slow rollout":     {40, []int{43}},
		"in each of many quick Pods":     {12, []int{2, 4, 6, 8, 10}},
		"in each of many very slow Pods": {200, []int{2, 42, 82, 122, 162}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newSimulation(t, tc.rollout)
			r.write(db)
			r.play(2000, r.podsWrite(tc.lags...))
			stalled := meta.IsStatusConditionTrue(r.status.Conditions, v1alpha1.ConditionStalled)
			if len(r.restarts) > 4 || !stalled || r.reason() != v1alpha1.ReasonRestartLoop ||
				!strings.Contains(r.status.Ready().Message, "operator (Secret db)") {
				t.Errorf("restarts at %v, and then %+v", r.restarts, r.status.Ready())
			}
		})
	}
}

func TestALoopWithUnevenStartsStopsToo(t *testing.T) {
	r := newSimulation(t, 15)
	lags := []int{4, 7, 3, 12, 5, 8, 6}
	r.write(db)
	r.play(1000, func() { r.podsWrite(lags[len(r.restarts)%len(lags)])() })
	if r.reason() != v1alpha1.ReasonRestartLoop {
		t.Errorf("restarts at %v", r.restarts)
	}
}

func TestAStoppedLoopBlocksNoOtherRestart(t *testing.T) {
	for name, tc := range map[string]struct {
		act  func(*simulation)
		most int
	}{
		"a change of another source":   {func(r *simulation) { r.write(settingsMap) }, 1},
		"a manual restart":             {func(r *simulation) { r.requestManualRestart("alice", false) }, 1},
		"a later change of the source": {func(r *simulation) { r.write(db) }, 4},
	} {
		t.Run(name, func(t *testing.T) {
			r := newSimulation(t, 3)
			r.write(db)
			r.play(600, r.podsWrite(2))
			before := len(r.restarts)
			tc.act(r)
			r.play(600, r.podsWrite(2))
			more := r.restarts[before:]
			if len(more) == 0 || more[0] > 605 || len(more) > tc.most || r.reason() != v1alpha1.ReasonRestartLoop {
				t.Errorf("restarts at %v, and then %s", r.restarts, r.reason())
			}
		})
	}
}

func TestARegularRotationIsNoLoopHoweverLongTheRolloutTakes(t *testing.T) {
	for _, period := range []int{20, 30, 31, 40, 60} {
		for _, restartRecord := range []int{3, 20, 33, 35, 40, 45, 80} {
			r := newSimulation(t, restartRecord)
			r.play(900, r.every(period, db))
			if slices.Contains(r.steps, "WaitingForGate/"+v1alpha1.ReasonRestartLoop) {
				t.Errorf("every %d s, with rollouts of %d s: stopped after restarts at %v", period, restartRecord, r.restarts)
			}
			if period > 30 && r.longestWait > max(restartRecord, 5)+20 {
				t.Errorf("every %d s, with rollouts of %d s: a change waited %d s; restarts at %v", period, restartRecord, r.longestWait, r.restarts)
			}
		}
	}
}

func TestThreeEditsThatEachFollowARestartAreAllDelivered(t *testing.T) {
	r := newSimulation(t, 3)
	r.write(db)
	r.play(300, func() {
		if len(r.restarts) < 3 {
			r.podsWrite(10)()
		}
	})
	if len(r.restarts) != 3 || r.status.Phase != v1alpha1.PhaseSucceeded {
		t.Errorf("restarts at %v, and then %s", r.restarts, r.reason())
	}
}

package request_test

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/stored"
)

// replaceOne ends a rollout while a Pod that started at a time still shuts down, with a grace of so many seconds.
func (w *world) replaceOne(started, grace float64) {
	w.complete()
	old := freshness.Pod{
		Name: "web-1-x", CreatedAt: at(started), ScheduledAt: at(started),
		LeavesSince: w.now, LeavesBy: w.now.Add(time.Duration(grace) * time.Second),
	}
	w.pods = append(w.pods, old)
}

func (w *world) message() string {
	return meta.FindStatusCondition(w.status.Conditions, v1alpha1.ConditionReady).Message
}

func TestARestartHasNotSucceededWhileAnOldPodShutsDown(t *testing.T) {
	w := newWorld(t)
	w.kick()
	w.pass(5)
	w.replaceOne(1, 300)
	step := w.decide()
	if !strings.Contains(w.message(), "waiting for 1 old Pod to") || !stored.Restarting(&w.status) {
		t.Errorf("says %q, and takes a place under the limits: %t", w.message(), stored.Restarting(&w.status))
	}
	for looks := 1; step.Departing == ""; looks++ {
		if !step.RecheckAt.After(w.now) || looks > 3 {
			t.Fatalf("look %d awaits no Pod, and is followed by one at %s", looks, step.RecheckAt)
		}
		w.now = step.RecheckAt
		step = w.decide()
	}
	if step.Departing != "web-1-x" || step.RecheckAt.Before(at(366)) {
		t.Errorf("awaits the end of Pod %q, and lists the Pods again at %s", step.Departing, step.RecheckAt)
	}
	w.pods = w.pods[:1]
	w.steps = nil
	w.decide()
	w.expect("Succeeded/Succeeded")
}

func TestWhatIsSaidOfPodsThatShutDown(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*world)
		want   string
		says   string
	}{
		"an old one, after a rollout of somebody else": {
			func(w *world) { w.replaceOne(1, 30) }, "WaitingForRollout/RolloutInProgress", "waiting for 1 old Pod to",
		},
		"an old one whose grace is over, since a moment": {
			func(w *world) { w.replaceOne(1, 30); w.pass(60) }, "WaitingForRollout/RolloutInProgress", "waiting for 1 old Pod to",
		},
		"an old one whose node does not answer": {
			func(w *world) { w.replaceOne(1, 30); w.pass(90) }, "NoLongerRequired/AlreadyFresh", "except for web-1-x",
		},
		"one that carries the change": {
			func(w *world) { w.replaceOne(61, 30) }, "NoLongerRequired/AlreadyFresh", "every running Pod is up to date",
		},
		"an old one beside one that stays": {
			func(w *world) { w.replaceOne(1, 30); w.pods[0].ScheduledAt = at(1) }, "Executing/Stamping", "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.pass(10)
			tc.change(w)
			w.decide()
			w.expect(tc.want)
			if !strings.Contains(w.message(), tc.says) {
				t.Errorf("says %q", w.message())
			}
		})
	}
}

func TestPodsReplacedByHandAreSeenOffToo(t *testing.T) {
	w := newWorld(t)
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.kick()
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.pass(10)
	w.replaceOne(1, 30)
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.decide()
	w.pods = w.pods[:1]
	w.decide()
	w.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Succeeded/Succeeded")
}

func TestNothingIsClaimedOfASourceThatReplacedAnImmutableOne(t *testing.T) {
	w := newWorld(t)
	w.facts.Reborn = []deps.Source{db}
	w.kick()
	w.complete()
	step := w.decide()
	w.expect("Executing/Stamping", "Succeeded/Succeeded")
	if said := w.message(); strings.Contains(said, "carries") || !strings.Contains(step.Caveat, "Secret db") || !strings.HasSuffix(said, step.Caveat) {
		t.Errorf("says %q, and warns %q", said, step.Caveat)
	}
	if again := w.decide().Caveat; again != "" {
		t.Errorf("warns again: %q", again)
	}
}

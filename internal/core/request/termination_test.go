package request_test

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// replaceOne ends a rollout while a Pod that started at a time still shuts down, with a grace of so many seconds.
func (w *fixture) replaceOne(started, grace float64) {
	w.complete()
	old := freshness.Pod{
		Name: "web-1-x", CreatedAt: at(started), ScheduledAt: at(started),
		GracePeriodStart: w.now, GracePeriodEnd: w.now.Add(time.Duration(grace) * time.Second),
	}
	w.pods = append(w.pods, old)
}

func (w *fixture) message() string {
	return meta.FindStatusCondition(w.status.Conditions, v1alpha1.ConditionReady).Message
}

func TestARestartHasNotSucceededWhileAnOldPodShutsDown(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.advance(5)
	w.replaceOne(1, 300)
	step := w.decide()
	if !strings.Contains(w.message(), "waiting for 1 old Pod to") || !requeststatus.Restarting(&w.status) {
		t.Errorf("says %q, and takes a place under the limits: %t", w.message(), requeststatus.Restarting(&w.status))
	}
	for looks := 1; step.WatchPod == ""; looks++ {
		if !step.RecheckAt.After(w.now) || looks > 3 {
			t.Fatalf("look %d awaits no Pod, and is followed by one at %s", looks, step.RecheckAt)
		}
		w.now = step.RecheckAt
		step = w.decide()
	}
	if step.WatchPod != "web-1-x" || step.RecheckAt.Before(at(366)) {
		t.Errorf("awaits the end of Pod %q, and lists the Pods again at %s", step.WatchPod, step.RecheckAt)
	}
	w.pods = w.pods[:1]
	w.steps = nil
	w.decide()
	w.expect("Succeeded/Succeeded")
}

func TestMessagesAboutTerminatingPods(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*fixture)
		want   string
		says   string
	}{
		"an old one, after a rollout of somebody else": {
			func(w *fixture) { w.replaceOne(1, 30) }, "WaitingForRollout/RolloutInProgress", "waiting for 1 old Pod to",
		},
		"an old one whose grace is over, since a moment": {
			func(w *fixture) { w.replaceOne(1, 30); w.advance(60) }, "WaitingForRollout/RolloutInProgress", "waiting for 1 old Pod to",
		},
		"an old one whose node does not answer": {
			func(w *fixture) { w.replaceOne(1, 30); w.advance(90) }, "NoLongerRequired/AlreadyFresh", "except for web-1-x",
		},
		"one that carries the change": {
			func(w *fixture) { w.replaceOne(61, 30) }, "NoLongerRequired/AlreadyFresh", "every running Pod is up to date",
		},
		"an old one beside one that stays": {
			func(w *fixture) { w.replaceOne(1, 30); w.pods[0].ScheduledAt = at(1) }, "Executing/Stamping", "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			w.advance(10)
			tc.change(w)
			w.decide()
			w.expect(tc.want)
			if !strings.Contains(w.message(), tc.says) {
				t.Errorf("says %q", w.message())
			}
		})
	}
}

func TestManualReplacementWaitsForTerminatingPods(t *testing.T) {
	w := newFixture(t)
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.kick()
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.advance(10)
	w.replaceOne(1, 30)
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.decide()
	w.pods = w.pods[:1]
	w.decide()
	w.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Succeeded/Succeeded")
}

func TestARecreatedImmutableSourceIsUnverified(t *testing.T) {
	w := newFixture(t)
	w.facts.ImmutableRecreated = []sourceref.Source{db}
	w.kick()
	w.complete()
	step := w.decide()
	w.expect("Executing/Stamping", "Succeeded/Succeeded")
	if parts := w.message(); strings.Contains(parts, "carries") || !strings.Contains(step.ImmutableWarning, "Secret db") || !strings.HasSuffix(parts, step.ImmutableWarning) {
		t.Errorf("says %q, and warns %q", parts, step.ImmutableWarning)
	}
	if recheckAt := w.decide().ImmutableWarning; recheckAt != "" {
		t.Errorf("warns again: %q", recheckAt)
	}
}

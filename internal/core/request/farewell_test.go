package request_test

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/stored"
)

// replaceOne ends a rollout while a Pod that started at a time still shuts down, with a grace of so many seconds.
func (w *world) replaceOne(started, grace float64) {
	w.complete()
	old := freshness.Pod{
		Name: "web-1-x", CreatedAt: at(started), ArrivedAt: at(started),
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
	if !strings.Contains(w.message(), "shutting down: 1") || !stored.Restarting(&w.status) {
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
			func(w *world) { w.replaceOne(1, 30) }, "WaitingForRollout/RolloutInProgress", "shutting down: 1",
		},
		"an old one whose grace is over, since a moment": {
			func(w *world) { w.replaceOne(1, 30); w.pass(60) }, "WaitingForRollout/RolloutInProgress", "shutting down: 1",
		},
		"an old one whose node does not answer": {
			func(w *world) { w.replaceOne(1, 30); w.pass(90) }, "NoLongerRequired/AlreadyFresh", "except for web-1-x",
		},
		"one that carries the change": {
			func(w *world) { w.replaceOne(61, 30) }, "NoLongerRequired/AlreadyFresh", "every running Pod carries the latest change",
		},
		"an old one beside one that stays": {
			func(w *world) { w.replaceOne(1, 30); w.pods[0].ArrivedAt = at(1) }, "Executing/Stamping", "",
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

// Most old Pods are gone a moment after the new ones have taken over, and the status of a Deployment tells: no list of Pods is needed.
func TestPodsThatTheWorkloadSaysAreLeavingAreListedOnlyIfTheyTakeLong(t *testing.T) {
	w := newWorld(t)
	w.kick()
	w.pass(5)
	w.replaceOne(1, 300)
	w.facts.Evidence.Rollout = rollout.State{Complete: true, Leaving: true}
	next := func() assess.Need { return request.Next(w.status, w.facts, settings, w.now).Need }
	if need := next(); need != assess.NeedNothing {
		t.Errorf("at first it asks for %v", need)
	}
	w.decide()
	w.pass(5)
	if need := next(); need != assess.NeedPods {
		t.Errorf("later it asks for %v", need)
	}
	w.facts.Evidence.Rollout = rollout.State{Complete: true, Alone: true}
	if need := next(); need != assess.NeedRevision {
		t.Errorf("once they are gone it asks for %v", need)
	}
}

func TestPodsReplacedByHandAreSeenOffToo(t *testing.T) {
	w := newWorld(t)
	w.facts.Evidence.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.kick()
	w.facts.Evidence.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.pass(10)
	w.replaceOne(1, 30)
	w.facts.Evidence.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.decide()
	w.pods = w.pods[:1]
	w.decide()
	w.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Succeeded/Succeeded")
}

// Most workloads of an adopted cluster are younger than their sources. Before Kubernetes 1.35 their status does not count terminating Pods.
func TestAWorkloadYoungerThanItsChangesEndsWithoutAListOfPods(t *testing.T) {
	w := newWorld(t)
	w.facts.Evidence = freshness.Evidence{Rollout: rollout.State{Complete: true}, NoneOlder: w.facts.Changes.Latest()}
	if step := request.Next(w.status, w.facts, settings, w.now); step.Status.Phase != v1alpha1.PhaseNoLongerRequired {
		t.Errorf("phase %q, need %v", step.Status.Phase, step.Need)
	}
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

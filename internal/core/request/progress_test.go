package request_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// restarting is a workload whose restart has just begun.
func restarting(t *testing.T) *fixture {
	w := newFixture(t)
	w.kick()
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut")
	w.steps = nil
	return w
}

// rolloutProgress is a rollout of sixty Pods that is not complete.
func rolloutProgress(replaced, available int32) rollout.State {
	return rollout.State{Message: "rolling", Progress: rollout.Progress{Updated: replaced, Available: available}, Missing: 60 - replaced}
}

// A DaemonSet on sixty nodes, whose Pods are replaced one after the other.
func TestARestartMayTakeAsLongAsItMakesProgress(t *testing.T) {
	w := restarting(t)
	for pod := range int32(60) {
		w.advance(300)
		w.facts.Rollout = rolloutProgress(pod+1, pod)
		w.decide()
		w.advance(300)
		w.facts.Rollout = rolloutProgress(pod+1, pod+1)
		if w.decide(); !requeststatus.Restarting(&w.status) {
			t.Fatalf("at Pod %d: %s", pod, w.steps[len(w.steps)-1])
		}
	}
	w.complete()
	w.decide()
	if w.status.Phase != v1alpha1.PhaseSucceeded || w.status.Progress != nil {
		t.Errorf("ended in %+v", w.status)
	}
}

func TestARestartFailsAfterADeadlineWithoutProgress(t *testing.T) {
	for name, later := range map[string]rollout.State{
		"it stands still":                       rolloutProgress(5, 4),
		"a Pod was lost and is there again":     rolloutProgress(5, 4),
		"a Pod gets ready no more than another": rolloutProgress(4, 4),
	} {
		t.Run(name, func(t *testing.T) {
			w := restarting(t)
			w.advance(600)
			w.facts.Rollout = rolloutProgress(5, 4)
			w.decide()
			w.advance(600)
			w.facts.Rollout = rolloutProgress(4, 3)
			w.decide()
			w.advance(299)
			w.facts.Rollout = later
			w.decide()
			w.advance(1)
			w.decide()
			w.expect("Executing/RollingOut", "Executing/RollingOut", "Executing/RollingOut", "Failed/RolloutDeadlineExceeded")
			if !strings.Contains(w.message(), "no progress for 15m0s (the policy's rolloutDeadline): rolling") {
				t.Errorf("message %q", w.message())
			}
		})
	}
}

// A Pod more is available, and the message says only how many are replaced.
func TestMinorProgressCostsFewWrites(t *testing.T) {
	w := restarting(t)
	w.advance(60)
	w.facts.Rollout = rolloutProgress(60, 0)
	w.decide()
	writes := 0
	before := w.status.DeepCopy()
	for pod := range int32(60) {
		w.advance(15)
		w.facts.Rollout = rolloutProgress(60, pod+1)
		w.decide()
		if *w.status.Progress != *before.Progress {
			writes = writes + 1
			before = w.status.DeepCopy()
		}
	}
	if writes < 3 || writes > 4 {
		t.Errorf("%d writes in the time of one deadline, want one for each quarter of it", writes)
	}
}

// Pods that serve long connections take an hour to end them.
func TestAPodThatShutsDownWithinItsGraceIsProgress(t *testing.T) {
	w := restarting(t)
	w.facts.Rollout = rolloutProgress(0, 0)
	w.podSummary = rollout.PodSummary{OtherPodsMissing: true, GracePeriodEnd: w.now.Add(time.Hour)}
	end := w.podSummary.GracePeriodEnd
	for w.now.Before(end) {
		step := w.decide()
		if w.status.Phase != v1alpha1.PhaseExecuting {
			t.Fatalf("%s before the end: %s", end.Sub(w.now), w.steps[len(w.steps)-1])
		}
		w.now = step.RecheckAt
	}
	w.podSummary.GracePeriodEnd = time.Time{} // It is gone, and the next one is yet to come.
	if w.decide(); w.status.Phase != v1alpha1.PhaseExecuting {
		t.Errorf("%s as soon as it is gone", w.steps[len(w.steps)-1])
	}
	w.advance(15 * 60)
	if w.decide(); w.status.Phase != v1alpha1.PhaseFailed {
		t.Errorf("%s a deadline later", w.steps[len(w.steps)-1])
	}
}

func TestTheGraceOfAPodStillCountsWhenThePodIsGone(t *testing.T) {
	w := restarting(t)
	w.facts.Rollout = rolloutProgress(0, 0)
	w.podSummary = rollout.PodSummary{OtherPodsMissing: true, GracePeriodEnd: w.now.Add(50 * time.Second)}
	w.advance(60)
	w.decide()
	w.podSummary.GracePeriodEnd = time.Time{}
	w.advance(15*60 - 11)
	w.decide()
	w.advance(1)
	w.decide()
	w.expect("Executing/RollingOut", "Executing/RollingOut", "Failed/RolloutDeadlineExceeded")
}

// Ten minutes into a rollout something happens that adds no new Pod. The deadline of fifteen minutes counts from there if it is progress.
func TestProgressWithoutANewPod(t *testing.T) {
	for name, tc := range map[string]struct {
		remaining, ready int32
		failsAfter       time.Duration
	}{
		"an old Pod is gone before KICK sees it shut down":   {2, 0, 15 * time.Minute},
		"a new Pod gets ready while an old Pod is not ready": {3, 1, 15 * time.Minute},
		"an old Pod more is no progress":                     {4, 0, 5 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			w := restarting(t)
			w.advance(60)
			w.facts.Rollout = rolloutProgress(2, 0)
			w.facts.Rollout.Progress.Remaining = 3
			w.decide()
			w.advance(600)
			happened := w.now
			w.facts.Rollout.Progress.Remaining = tc.remaining
			w.podSummary = rollout.PodSummary{OtherPodsMissing: true, Ready: tc.ready, ProgressedAt: happened}
			for step := w.decide(); w.status.Phase != v1alpha1.PhaseFailed && w.now.Sub(happened) < time.Hour; step = w.decide() {
				w.now = step.RecheckAt
			}
			if got := w.now.Sub(happened); got != tc.failsAfter {
				t.Errorf("the restart fails after %s, want %s", got, tc.failsAfter)
			}
		})
	}
}

// One node of the cluster is down, and every DaemonSet counts it.
func TestPodsThatOnlyLackAReadyNodeDoNotCount(t *testing.T) {
	down := rollout.PodSummary{NotReadyNodes: []string{"n1", "n2", "n3", "n4"}}
	t.Run("for a restart", func(t *testing.T) {
		w := restarting(t)
		w.advance(60)
		w.facts.Rollout = rolloutProgress(56, 56)
		w.decide()
		w.podSummary = down
		w.advance(60)
		w.decide()
		w.expect("Executing/RollingOut", "Succeeded/Succeeded")
		if want := "every Pod except on nodes that are not ready (n1, n2, n3 and 1 more) is up to date"; !strings.Contains(w.message(), want) {
			t.Errorf("message %q", w.message())
		}
	})
	t.Run("for one that is due", func(t *testing.T) {
		w := newFixture(t)
		w.facts.Rollout = rolloutProgress(56, 56)
		w.podSummary = down
		w.kick()
	})
	t.Run("while others are missing, too, which the message tells", func(t *testing.T) {
		w := restarting(t)
		w.advance(60)
		w.facts.Rollout = rolloutProgress(5, 5)
		w.decide()
		w.podSummary = rollout.PodSummary{NotReadyNodes: []string{"n1"}, OtherPodsMissing: true}
		w.advance(60)
		w.decide()
		w.expect("Executing/RollingOut", "Executing/RollingOut")
		if want := "the Pods are being replaced: rolling; nodes that are not ready: n1"; w.message() != want {
			t.Errorf("message %q, want %q", w.message(), want)
		}
	})
	t.Run("as far as KICK may look at nodes", func(t *testing.T) {
		w := restarting(t)
		w.podSummary = rollout.PodSummary{OtherPodsMissing: true, NodesForbidden: "no right to get nodes"}
		w.advance(15 * 60)
		w.decide()
		w.expect("Failed/RolloutDeadlineExceeded")
		if want := "nodes are ready: no right to get nodes"; !strings.Contains(w.message(), want) {
			t.Errorf("message %q", w.message())
		}
	})
}

func TestSomebodyElsesRolloutIsWaitedForAsLongAsItMakesProgress(t *testing.T) {
	begin := func(t *testing.T) *fixture {
		w := newFixture(t)
		w.advance(24 * 3600)
		w.facts.Changes = freshness.Changes{db: w.now}
		w.facts.Rollout = rolloutProgress(30, 29)
		return w
	}
	t.Run("whenever it has begun", func(t *testing.T) {
		w := begin(t)
		w.podSummary.ProgressedAt = w.now.Add(-10 * time.Minute)
		for pod := range int32(29) {
			w.decide()
			w.advance(290)
			w.facts.Rollout = rolloutProgress(31+pod, 30+pod)
			w.podSummary.ProgressedAt = w.now
		}
		if got := w.steps[len(w.steps)-1]; got != "WaitingForRollout/RolloutInProgress" || len(w.stamps) > 0 {
			t.Errorf("%s, stamps %v", got, w.stamps)
		}
		w.complete()
		w.decide()
		w.expectLast("NoLongerRequired/AlreadyFresh")
	})
	t.Run("and overtaken soon if it has long been stuck", func(t *testing.T) {
		w := begin(t)
		w.decide()
		w.advance(10)
		w.kick()
		w.expect("WaitingForRollout/RolloutInProgress", "Executing/Stamping")
	})
	t.Run("also one that goes back to an old template, and begins just now", func(t *testing.T) {
		w := begin(t)
		w.decide()
		w.advance(5)
		w.facts.Rollout = rolloutProgress(31, 29)
		w.decide()
		w.advance(600)
		w.decide()
		w.expect("WaitingForRollout/RolloutInProgress", "WaitingForRollout/RolloutInProgress", "WaitingForRollout/RolloutInProgress")
	})
	t.Run("also one that was paused for long", func(t *testing.T) {
		w := begin(t)
		w.facts.Rollout.Paused = true
		w.decide()
		w.facts.Rollout.Paused = false
		w.advance(3600)
		w.decide()
		w.advance(600)
		w.decide()
		w.expect("WaitingForRollout/Paused", "WaitingForRollout/RolloutInProgress", "WaitingForRollout/RolloutInProgress")
	})
}

func (w *fixture) expectLast(step string) {
	w.t.Helper()
	if got := w.steps[len(w.steps)-1]; got != step {
		w.t.Errorf("%s, want %s", got, step)
	}
}

func TestAStalledRolloutIsDiagnosed(t *testing.T) {
	for name, own := range map[string]bool{"KICK's own": true, "somebody else's": false} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			w.diagnosis = "Pod web-1 waits for a node"
			if own {
				w.kick()
				w.decide()
			}
			w.facts.Rollout = rolloutProgress(1, 0)
			w.advance(40)
			w.decide()
			w.advance(70)
			w.decide()
			if want := ": rolling; " + w.diagnosis; !strings.HasSuffix(w.message(), want) {
				t.Errorf("it says %q, want %q", w.message(), want)
			}
		})
	}
}

// The status hides the first half minute of a rollout. That time counts all the same.
func TestTheDeadlineCountsFromTheLastProgressNotTheFirstReconcile(t *testing.T) {
	w := newFixture(t)
	w.manage(false, v1alpha1.Restart{RolloutDeadline: &v1alpha1.Duration{Duration: time.Minute}, QuietPeriod: &v1alpha1.Duration{}})
	w.kick()
	w.facts.Rollout.Progress = rollout.Progress{Updated: 1, Remaining: 1}
	w.facts.ProgressedAt = at(62)
	for step := w.decide(); !w.status.Phase.Terminal(); step = w.decide() {
		w.now = step.RecheckAt
	}
	if w.reason() != v1alpha1.ReasonRolloutDeadlineExceeded || !w.now.Equal(at(122)) {
		t.Errorf("%s at %s, want a failure at %s", w.reason(), w.now, at(122))
	}
}

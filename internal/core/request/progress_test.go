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
	f := newFixture(t)
	f.kick()
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut")
	f.steps = nil
	return f
}

// rolloutProgress is a rollout of sixty Pods that is not complete.
func rolloutProgress(replaced, available int32) rollout.State {
	return rollout.State{Message: "rolling", Progress: rollout.Progress{Updated: replaced, Available: available}, Missing: 60 - replaced}
}

// A DaemonSet on sixty nodes, whose Pods are replaced one after the other.
func TestARestartMayTakeAsLongAsItMakesProgress(t *testing.T) {
	f := restarting(t)
	for pod := range int32(60) {
		f.advance(300)
		f.facts.Rollout = rolloutProgress(pod+1, pod)
		f.decide()
		f.advance(300)
		f.facts.Rollout = rolloutProgress(pod+1, pod+1)
		if f.decide(); !requeststatus.Restarting(&f.status) {
			t.Fatalf("at Pod %d: %s", pod, f.steps[len(f.steps)-1])
		}
	}
	f.complete()
	f.decide()
	if f.status.Phase != v1alpha1.PhaseSucceeded || f.status.Progress != nil {
		t.Errorf("ended in %+v", f.status)
	}
}

func TestARestartFailsAfterADeadlineWithoutProgress(t *testing.T) {
	for name, later := range map[string]rollout.State{
		"it stands still":                       rolloutProgress(5, 4),
		"a Pod was lost and is there again":     rolloutProgress(5, 4),
		"a Pod gets ready no more than another": rolloutProgress(4, 4),
	} {
		t.Run(name, func(t *testing.T) {
			f := restarting(t)
			f.advance(600)
			f.facts.Rollout = rolloutProgress(5, 4)
			f.decide()
			f.advance(600)
			f.facts.Rollout = rolloutProgress(4, 3)
			f.decide()
			f.advance(299)
			f.facts.Rollout = later
			f.decide()
			f.advance(1)
			f.decide()
			f.expect("Executing/RollingOut", "Executing/RollingOut", "Executing/RollingOut", "Failed/RolloutDeadlineExceeded")
			if !strings.Contains(f.message(), "no progress for 15m0s (the policy's rolloutDeadline): rolling") {
				t.Errorf("message %q", f.message())
			}
		})
	}
}

// A Pod more is available, and the message says only how many are replaced.
func TestMinorProgressCostsFewWrites(t *testing.T) {
	f := restarting(t)
	f.advance(60)
	f.facts.Rollout = rolloutProgress(60, 0)
	f.decide()
	writes := 0
	before := f.status.DeepCopy()
	for pod := range int32(60) {
		f.advance(15)
		f.facts.Rollout = rolloutProgress(60, pod+1)
		f.decide()
		if *f.status.Progress != *before.Progress {
			writes++
			before = f.status.DeepCopy()
		}
	}
	if writes < 3 || writes > 4 {
		t.Errorf("%d writes in the time of one deadline, want one for each quarter of it", writes)
	}
}

// Pods that serve long connections take an hour to end them.
func TestAPodThatShutsDownWithinItsGraceIsProgress(t *testing.T) {
	f := restarting(t)
	f.facts.Rollout = rolloutProgress(0, 0)
	f.podSummary = rollout.PodSummary{GracePeriodEnd: f.now.Add(time.Hour)}
	end := f.podSummary.GracePeriodEnd
	for f.now.Before(end) {
		step := f.decide()
		if f.status.Phase != v1alpha1.PhaseExecuting {
			t.Fatalf("%s before the end: %s", end.Sub(f.now), f.steps[len(f.steps)-1])
		}
		f.now = step.RecheckAt
	}
	f.podSummary.GracePeriodEnd = time.Time{} // It is gone, and the next one is yet to come.
	if f.decide(); f.status.Phase != v1alpha1.PhaseExecuting {
		t.Errorf("%s as soon as it is gone", f.steps[len(f.steps)-1])
	}
	f.advance(15 * 60)
	if f.decide(); f.status.Phase != v1alpha1.PhaseFailed {
		t.Errorf("%s a deadline later", f.steps[len(f.steps)-1])
	}
}

func TestTheGraceOfAPodStillCountsWhenThePodIsGone(t *testing.T) {
	f := restarting(t)
	f.facts.Rollout = rolloutProgress(0, 0)
	f.podSummary = rollout.PodSummary{GracePeriodEnd: f.now.Add(50 * time.Second)}
	f.advance(60)
	f.decide()
	f.podSummary.GracePeriodEnd = time.Time{}
	f.advance(15*60 - 11)
	f.decide()
	f.advance(1)
	f.decide()
	f.expect("Executing/RollingOut", "Executing/RollingOut", "Failed/RolloutDeadlineExceeded")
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
			f := restarting(t)
			f.advance(60)
			f.facts.Rollout = rolloutProgress(2, 0)
			f.facts.Rollout.Progress.Remaining = 3
			f.decide()
			f.advance(600)
			happened := f.now
			f.facts.Rollout.Progress.Remaining = tc.remaining
			f.podSummary = rollout.PodSummary{Ready: tc.ready, ProgressedAt: happened}
			for step := f.decide(); f.status.Phase != v1alpha1.PhaseFailed && f.now.Sub(happened) < time.Hour; step = f.decide() {
				f.now = step.RecheckAt
			}
			if got := f.now.Sub(happened); got != tc.failsAfter {
				t.Errorf("the restart fails after %s, want %s", got, tc.failsAfter)
			}
		})
	}
}

// One node of the cluster is down, and every DaemonSet counts it.
func TestPodsThatOnlyLackAReadyNodeDoNotCount(t *testing.T) {
	loseNodes := func(f *fixture, names ...string) {
		f.facts.Nodes.ByName = map[string]rollout.Node{}
		for _, name := range names {
			f.facts.Nodes.ByName[name] = rollout.Node{NotReady: true}
			f.pods = append(f.pods, freshness.Pod{Name: "on-" + name, Node: name, NotReady: true})
		}
	}
	t.Run("for a restart", func(t *testing.T) {
		f := restarting(t)
		f.advance(60)
		f.facts.Rollout = rolloutProgress(56, 56)
		f.decide()
		loseNodes(f, "n1", "n2", "n3", "n4")
		f.advance(60)
		f.decide()
		f.expect("Executing/RollingOut", "Succeeded/Succeeded")
		if want := "every Pod except on nodes that are not ready (n1, n2, n3 and 1 more) is up to date"; !strings.Contains(f.message(), want) {
			t.Errorf("message %q", f.message())
		}
	})
	t.Run("for one that is due", func(t *testing.T) {
		f := newFixture(t)
		f.facts.Rollout = rolloutProgress(56, 56)
		loseNodes(f, "n1", "n2", "n3", "n4")
		f.kick()
	})
	t.Run("while others are missing, too, which the message says", func(t *testing.T) {
		f := restarting(t)
		f.advance(60)
		f.facts.Rollout = rolloutProgress(5, 5)
		f.decide()
		loseNodes(f, "n1")
		f.advance(60)
		f.decide()
		f.expect("Executing/RollingOut", "Executing/RollingOut")
		if want := "the Pods are being replaced: rolling; nodes that are not ready: n1"; f.message() != want {
			t.Errorf("message %q, want %q", f.message(), want)
		}
	})
	t.Run("as far as KICK may read nodes", func(t *testing.T) {
		f := restarting(t)
		f.facts.Nodes.Forbidden = "no permission to get nodes"
		f.advance(15 * 60)
		f.decide()
		f.expect("Failed/RolloutDeadlineExceeded")
		if want := "nodes were not checked: no permission to get nodes"; !strings.Contains(f.message(), want) {
			t.Errorf("message %q", f.message())
		}
	})
}

func TestSomebodyElsesRolloutIsWaitedForAsLongAsItMakesProgress(t *testing.T) {
	begin := func(t *testing.T) *fixture {
		f := newFixture(t)
		f.advance(24 * 3600)
		f.facts.Changes = freshness.Changes{db: f.now}
		f.facts.Rollout = rolloutProgress(30, 29)
		return f
	}
	t.Run("whenever it has begun", func(t *testing.T) {
		f := begin(t)
		f.podSummary.ProgressedAt = f.now.Add(-10 * time.Minute)
		for pod := range int32(29) {
			f.decide()
			f.advance(290)
			f.facts.Rollout = rolloutProgress(31+pod, 30+pod)
			f.podSummary.ProgressedAt = f.now
		}
		if got := f.steps[len(f.steps)-1]; got != "WaitingForRollout/RolloutInProgress" || len(f.stamps) > 0 {
			t.Errorf("%s, stamps %v", got, f.stamps)
		}
		f.complete()
		f.decide()
		f.expectLast("NoLongerRequired/AlreadyFresh")
	})
	t.Run("and interrupted soon if it has long been stuck", func(t *testing.T) {
		f := begin(t)
		f.decide()
		f.advance(10)
		f.kick()
		f.expect("WaitingForRollout/RolloutInProgress", "Executing/Stamping")
	})
	t.Run("also one that goes back to an old template, and begins just now", func(t *testing.T) {
		f := begin(t)
		f.decide()
		f.advance(5)
		f.facts.Rollout = rolloutProgress(31, 29)
		f.decide()
		f.advance(600)
		f.decide()
		f.expect("WaitingForRollout/RolloutInProgress", "WaitingForRollout/RolloutInProgress", "WaitingForRollout/RolloutInProgress")
	})
	t.Run("also one that was paused for long", func(t *testing.T) {
		f := begin(t)
		f.facts.Rollout.Paused = true
		f.decide()
		f.facts.Rollout.Paused = false
		f.advance(3600)
		f.decide()
		f.advance(600)
		f.decide()
		f.expect("WaitingForRollout/Paused", "WaitingForRollout/RolloutInProgress", "WaitingForRollout/RolloutInProgress")
	})
}

func (f *fixture) expectLast(step string) {
	f.t.Helper()
	if got := f.steps[len(f.steps)-1]; got != step {
		f.t.Errorf("%s, want %s", got, step)
	}
}

func TestAStalledRolloutIsDiagnosed(t *testing.T) {
	for name, own := range map[string]bool{"KICK's own": true, "somebody else's": false} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.diagnosis = "Pod web-1 waits for a node"
			if own {
				f.kick()
				f.decide()
			}
			f.facts.Rollout = rolloutProgress(1, 0)
			f.advance(40)
			f.decide()
			f.advance(70)
			f.decide()
			if want := ": rolling; " + f.diagnosis; !strings.HasSuffix(f.message(), want) {
				t.Errorf("it says %q, want %q", f.message(), want)
			}
		})
	}
}

// The status hides the first half minute of a rollout. That time counts all the same.
func TestTheDeadlineCountsFromTheLastProgressNotTheFirstReconcile(t *testing.T) {
	f := newFixture(t)
	f.manage(false, v1alpha1.Restart{RolloutDeadline: &v1alpha1.Duration{Duration: time.Minute}, QuietPeriod: &v1alpha1.Duration{}})
	f.kick()
	f.facts.Rollout.Progress = rollout.Progress{Updated: 1, Remaining: 1}
	f.facts.ProgressedAt = at(62)
	for step := f.decide(); !f.status.Phase.Terminal(); step = f.decide() {
		f.now = step.RecheckAt
	}
	if f.reason() != v1alpha1.ReasonRolloutDeadlineExceeded || !f.now.Equal(at(122)) {
		t.Errorf("%s at %s, want a failure at %s", f.reason(), f.now, at(122))
	}
}

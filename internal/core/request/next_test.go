package request_test

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func TestAChangeLeadsToOneRestart(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.decide()
	w.advance(5)
	w.complete()
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Succeeded/Succeeded")
	if len(w.stamps) != 1 {
		t.Errorf("stamps %v, want one", w.stamps)
	}
	if got := w.status.CurrentRollout; got.Revision != "web-2" || got.Stamp != w.stamps[0] {
		t.Errorf("the request does not name its rollout: %+v", got)
	}
	if got := w.status.Causes; len(got) != 1 || got[0].Name != "db" {
		t.Errorf("causes %v, want db", got)
	}
}

func TestOnlyTheProgressOfASlowRolloutIsReported(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.decide()
	quick := w.status
	w.advance(10)
	w.facts.Rollout.Message = "1 of 2 replicas are updated"
	step := w.decide()
	if diff := cmp.Diff(quick, w.status); diff != "" {
		t.Errorf("progress after ten seconds is worth a write:\n%s", diff)
	}
	w.now = step.RecheckAt
	w.decide()
	ready := meta.FindStatusCondition(w.status.Conditions, v1alpha1.ConditionReady)
	if ready.Message != "the Pods are being replaced: 1 of 2 replicas are updated" {
		t.Errorf("after %s the request says %q", w.now.Sub(w.status.CurrentRollout.StartedAt.Time), ready.Message)
	}
}

func TestARestartIsNotRepeated(t *testing.T) {
	w := newFixture(t)
	w.now = at(60.000001)
	w.kick()
	w.complete()
	w.startPods(-3600) // a node whose clock is an hour late
	w.decide()
	w.expect("Executing/Stamping", "Succeeded/Succeeded")
}

func TestAChangeDuringTheRolloutLeadsToOneMoreAfterIt(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.advance(1)
	w.facts.Changes = freshness.Changes{db: w.now}
	w.decide() // in progress: no second stamp yet
	w.advance(1)
	w.complete()
	w.startPods(61)
	w.kick()
	w.advance(5)
	w.complete()
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Executing/Stamping", "Succeeded/Succeeded")
}

func TestTerminalRequests(t *testing.T) {
	ended := func(t *testing.T) *fixture {
		w := newFixture(t)
		w.kick()
		w.complete()
		w.decide()
		w.steps = nil
		return w
	}
	t.Run("are kept for their time and then deleted", func(t *testing.T) {
		w := ended(t)
		if step := w.decide(); step.Delete || !step.RecheckAt.Equal(w.status.CompletedAt.Add(settings.TTL)) {
			t.Errorf("deleted %v, recheck at %s", step.Delete, step.RecheckAt)
		}
		w.advance(3601)
		if step := w.decide(); !step.Delete {
			t.Error("not deleted after its time")
		}
	})
	t.Run("are opened by a change they do not cover", func(t *testing.T) {
		w := ended(t)
		w.advance(60)
		w.facts.Changes = freshness.Changes{db: w.now}
		w.kick()
		w.expect("Executing/Stamping")
	})
	t.Run("are opened by an older change of a source that came into scope, and find it fresh", func(t *testing.T) {
		w := ended(t)
		w.advance(60)
		w.facts.Changes[sourceref.Source{Kind: v1alpha1.Secret, Name: "old"}] = at(-3600)
		w.decide()
		w.expect("NoLongerRequired/AlreadyFresh")
	})
	t.Run("observe a spec that changes nothing", func(t *testing.T) {
		w := ended(t)
		w.facts.RequestGeneration = 2
		w.decide()
		w.expect("Succeeded/Succeeded")
		w.expectObserved(2)
	})
	t.Run("say that nobody restarts a workload that no policy selects", func(t *testing.T) {
		w := ended(t)
		w.facts.Policy = policy.Effective{}
		w.advance(60)
		w.requestManualRestart("alice", false)
		w.facts.RequestGeneration = 2
		w.decide()
		w.advance(60)
		w.decide()
		w.expect("NoLongerRequired/NotManaged", "NoLongerRequired/NotManaged")
		w.expectObserved(2)
		if !w.status.CompletedAt.Time.Equal(w.now.Add(-time.Minute)) {
			t.Errorf("completed at %s", w.status.CompletedAt)
		}
	})
	t.Run("stay closed for a change delivered twice", func(t *testing.T) {
		w := ended(t)
		w.advance(60)
		w.decide()
		w.expect("Succeeded/Succeeded")
	})
}

// expectObserved: tools that go by kstatus wait until status and conditions are about the present spec.
func (w *fixture) expectObserved(generation int64) {
	w.t.Helper()
	if w.status.ObservedGeneration != generation {
		w.t.Errorf("the status is about generation %d", w.status.ObservedGeneration)
	}
	for _, condition := range w.status.Conditions {
		if condition.ObservedGeneration != generation {
			w.t.Errorf("%s is about generation %d", condition.Type, condition.ObservedGeneration)
		}
	}
}

func TestWaiting(t *testing.T) {
	cases := map[string]struct {
		change func(*fixture)
		want   string
	}{
		"a suspended policy parks the request": {
			func(w *fixture) { w.manage(true) }, "WaitingForGate/PolicySuspended",
		},
		"a rollout in progress goes first": {
			func(w *fixture) { w.facts.Rollout = rollout.State{Message: "1 of 3"} }, "WaitingForRollout/RolloutInProgress",
		},
		"a paused Deployment is left alone": {
			func(w *fixture) { w.facts.Rollout.Paused = true }, "WaitingForRollout/Paused",
		},
		"a Deployment that was paused during a rollout is left alone": {
			func(w *fixture) { w.facts.Rollout = rollout.State{Paused: true, Message: "1 of 3"} }, "WaitingForRollout/Paused",
		},
		"no policy selects the workload": {
			func(w *fixture) { w.facts.Policy = policy.Effective{} }, "NoLongerRequired/NotManaged",
		},
		"the sources are not observed yet": {
			func(w *fixture) {
				w.facts.Changes = nil
				w.facts.NeverRead = []string{"the Secret db"}
			}, "Pending/Progressing",
		},
		"no source is in scope": {
			func(w *fixture) { w.facts.Changes = nil }, "NoLongerRequired/NotManaged",
		},
		"the Pods are newer than the change": {
			func(w *fixture) { w.startPods(60) }, "NoLongerRequired/AlreadyFresh",
		},
		"the Pods are newer than the change, and a policy is suspended": {
			func(w *fixture) { w.startPods(60); w.manage(true) }, "NoLongerRequired/AlreadyFresh",
		},
		"the Pods are newer than the change, and no window is open": {
			func(w *fixture) { w.startPods(60); w.manageBy(frozen()) }, "NoLongerRequired/AlreadyFresh",
		},
		"the Pods are newer than the change, and the Deployment is paused": {
			func(w *fixture) { w.startPods(60); w.facts.Rollout.Paused = true }, "NoLongerRequired/AlreadyFresh",
		},
		"the Pods are newer than the change, and a rollout of somebody else is stuck": {
			func(w *fixture) {
				w.startPods(60)
				w.facts.Rollout = rollout.State{Failed: true, Message: "1 of 3"}
			}, "NoLongerRequired/AlreadyFresh",
		},
		"the Pods are newer than the change, and the Deployment is paused during a rollout": {
			func(w *fixture) {
				w.startPods(60)
				w.facts.Rollout = rollout.State{Paused: true, Message: "1 of 3"}
			}, "NoLongerRequired/AlreadyFresh",
		},
		"the template of a rollout that is stuck is newer than the change, and some Pod is not": {
			func(w *fixture) {
				w.revision.CreatedAt = at(60)
				w.facts.Rollout = rollout.State{Failed: true, Message: "1 of 3"}
			}, "WaitingForRollout/RolloutInProgress",
		},
		"a rollout in progress goes first while no window is open": {
			func(w *fixture) {
				w.manageBy(frozen())
				w.facts.Rollout = rollout.State{Message: "1 of 3"}
			}, "WaitingForRollout/RolloutInProgress",
		},
		"a rollout that is stuck without the change waits for its window": {
			func(w *fixture) {
				w.manageBy(frozen())
				w.facts.Rollout = rollout.State{Failed: true, Message: "1 of 3"}
			}, "WaitingForGate/OutsideSchedule",
		},
		"the rollout is newer than the change": {
			func(w *fixture) { w.revision.CreatedAt = at(60); w.startPods(60) }, "NoLongerRequired/AlreadyFresh",
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			tc.change(w)
			if step := w.decide(); step.Stamp != "" {
				t.Errorf("stamped %s", step.Stamp)
			}
			w.expect(tc.want)
		})
	}
}

func TestASuspendedPolicyDoesNotHideARolloutInProgress(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.manage(true)
	w.complete()
	w.decide()
	w.expect("Executing/Stamping", "Succeeded/Succeeded")
}

// I2: a replica that was behind may have taken a restart under way for that of somebody else.
func TestAManualRestartMistakenForAnotherIsFollowedAgain(t *testing.T) {
	w := newFixture(t)
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.kick()
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.status.Phase = v1alpha1.PhaseWaitingForRollout
	w.decide()
	w.expect("Executing/Stamping", "Executing/AwaitingManualReplacement")
}

func TestOnDeleteIsStampedOnceAndEndsWithTheLastOldPod(t *testing.T) {
	w := newFixture(t)
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.kick()
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.decide()
	w.advance(300)
	w.facts.Changes = freshness.Changes{db: w.now}
	w.decide()
	w.advance(10)
	w.startPods(w.now.Sub(noon).Seconds())
	w.decide()
	w.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Executing/AwaitingManualReplacement", "Succeeded/Succeeded")
}

func TestManualReplacementIsAwaitedWithoutAPolicy(t *testing.T) {
	w := newFixture(t)
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.kick()
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.decide()
	// the policy is deleted
	w.facts.Policy = policy.Effective{}
	w.facts.Changes = nil
	w.advance(10)
	w.decide()
	w.startPods(w.now.Sub(noon).Seconds())
	w.decide()
	w.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Executing/AwaitingManualReplacement", "Succeeded/Succeeded")
}

func TestALaggingReplicaDoesNotEndManualReplacement(t *testing.T) {
	w := newFixture(t)
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.kick()
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.facts.Changes = freshness.Changes{db: at(-3600)}
	w.decide()
	w.expect("Executing/Stamping", "Executing/AwaitingManualReplacement")
}

func TestTheDeadlineStartsWhenTheStrategyIsNoLongerOnDelete(t *testing.T) {
	w := newFixture(t)
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.kick()
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.decide()
	w.advance(3600)
	w.facts.Rollout = rollout.State{Message: "0 of 1"} // the strategy is RollingUpdate now
	w.facts.Changes = freshness.Changes{db: w.now}
	w.decide()
	w.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Executing/RollingOut")
}

func TestAWorkloadWithoutARequestGetsOneOnlyForStalePods(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*fixture)
		want   bool
	}{
		"stale Pods":       {func(*fixture) {}, true},
		"fresh Pods":       {func(w *fixture) { w.startPods(60) }, false},
		"not managed":      {func(w *fixture) { w.facts.Policy = policy.Effective{} }, false},
		"rolling out":      {func(w *fixture) { w.facts.Rollout.Complete = false }, false},
		"suspended policy": {func(w *fixture) { w.manage(true) }, true},
		"stale Pods below a partition, with a template older than the change": {
			func(w *fixture) { w.facts.Rollout.Partitioned = true }, true,
		},
		"stale Pods below a partition, with a template newer than the change": {
			func(w *fixture) {
				w.facts.Rollout.Partitioned = true
				w.revision.CreatedAt = at(62)
			}, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			tc.change(w)
			w.facts = w.gathered()
			if got := assess.Of(nil, &w.facts, time.Hour, w.now); (len(got.ReopenedBy) > 0) != tc.want || got.Need != assess.NeedNothing {
				t.Errorf("it opens for %v (need %v)", got.ReopenedBy, got.Need)
			}
		})
	}
}

func TestARestartWaitsUntilEverySourceIsRead(t *testing.T) {
	w := newFixture(t)
	w.facts.NewerVersionUnread = []string{"the Secret db"}
	if step := w.decide(); !step.RecheckAt.After(w.now) {
		t.Error("nothing wakes the request")
	}
	w.facts.NewerVersionUnread = nil
	w.kick()
	w.expect("Pending/Progressing", "Executing/Stamping")
}

func TestTheGateMessageIsBounded(t *testing.T) {
	w := newFixture(t)
	w.facts.Missing = []string{strings.Repeat("ü", 2000)}
	w.decide()
	if got := w.status.Gate.Message; len(got) > 1024 || !utf8.ValidString(got) {
		t.Errorf("%d bytes", len(got))
	}
}

func TestARestartThatWasPausedIsNotOverdueWhenItIsResumed(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.decide()
	w.advance(5)
	w.facts.Rollout = rollout.State{Paused: true, Message: "1 of 2 replicas are updated"}
	w.decide()
	w.advance(3600)
	w.facts.Rollout = rollout.State{Message: "1 of 2 replicas are updated"}
	w.decide()
	w.advance(20)
	w.complete()
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Executing/Paused", "Executing/RollingOut", "Succeeded/Succeeded")
}

// No restart reaches Pods that a partition keeps on an older template.
func TestPodsBelowAPartitionAreNoReasonToRestartTheOthers(t *testing.T) {
	w := newFixture(t)
	w.facts.Rollout.Partitioned = true
	w.revision = rollout.Revision{Name: "web-2", CreatedAt: at(62)}
	w.advance(60)
	w.decide()
	w.expect("NoLongerRequired/AlreadyFresh")
}

// A canary above a partition came after the change, and is given up: the template goes back to that of the other Pods, which stay.
func TestPodsThatAPartitionHasKeptAreRestartedWhenTheirTemplateIsBack(t *testing.T) {
	for name, partial := range map[string]bool{"the partition stays": true, "the partition goes with the canary": false} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			w.facts.Rollout = rollout.State{Complete: true, Partitioned: true}
			w.revision = rollout.Revision{Name: "web-2", CreatedAt: at(62)}
			w.advance(60)
			w.decide()
			w.facts.Rollout = rollout.State{Complete: true, Partitioned: partial}
			w.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
			w.advance(60)
			w.kick()
			w.complete()
			w.decide()
			w.expect("NoLongerRequired/AlreadyFresh", "Executing/Stamping", "Succeeded/Succeeded")
		})
	}
}

// Who rolls a restart of KICK's own back above a partition does not get it again.
func TestARolledBackRestartAboveAPartitionIsNotRepeated(t *testing.T) {
	w := newFixture(t)
	w.facts.Rollout = rollout.State{Complete: true, Partitioned: true}
	w.kick()
	w.facts.Rollout = rollout.State{Complete: true, Partitioned: true}
	w.advance(60)
	w.decide()
	w.facts.Stamp = ""
	w.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
	w.advance(60)
	w.decide()
	w.expect("Executing/Stamping", "Succeeded/Succeeded", "Succeeded/Succeeded")
}

// A workload that was made anew has taken over Pods that are older than it. The process that saw that has put a restart on record, which
// waits, and another one leads when the window opens.
func TestARestartThatHasWaitedIsNotDismissedForTheAgeOfTheWorkload(t *testing.T) {
	w := newFixture(t)
	w.manageBy(frozen())
	w.decide()
	w.facts.CreatedAt = at(70)
	w.facts.Checked.Through = at(70)
	w.advance(600)
	w.manage(false)
	w.decide()
	w.advance(1)
	w.kick() // The process died before it had written the stamp.
	w.expect("WaitingForGate/OutsideSchedule", "Executing/Stamping", "Executing/Stamping")
}

// As above, where it waited for a rollout.
func TestARestartThatHasWaitedForARolloutIsNotDismissedForTheAgeOfTheWorkload(t *testing.T) {
	w := newFixture(t)
	w.facts.Rollout.Paused = true
	w.decide()
	w.facts.Rollout.Paused = false
	w.facts.CreatedAt = at(70)
	w.facts.Checked.Through = at(70)
	w.advance(600)
	w.decide()
	w.advance(1)
	w.kick()
}

func TestAWorkloadThatHasTakenOverItsRevisionIsWaitedFor(t *testing.T) {
	w := newFixture(t)
	w.facts.CreatedAt = at(50) // kubectl delete --cascade=orphan, and made anew
	w.facts.Rollout = rollout.State{Message: "0 of 1 replicas are available"}
	w.revision.CreatedAt = at(-3600)
	w.decide()
	w.expect("WaitingForRollout/RolloutInProgress")
}

// The Pods of an earlier restart were replaced long ago. A later change waits for its window when the policy is deleted.
func TestARestartThatHasEndedDoesNotSucceedOnceMore(t *testing.T) {
	w := newFixture(t)
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.kick()
	w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	w.decide()
	w.advance(60)
	w.startPods(121)
	w.decide()
	w.advance(600)
	w.facts.Changes = freshness.Changes{db: w.now}
	w.manageBy(frozen())
	w.decide()
	w.advance(60)
	w.facts.Policy = policy.Effective{}
	w.facts.Changes = nil
	w.decide()
	w.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Succeeded/Succeeded", "WaitingForGate/OutsideSchedule",
		"NoLongerRequired/NotManaged")
}

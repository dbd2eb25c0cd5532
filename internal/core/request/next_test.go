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
	f := newFixture(t)
	f.kick()
	f.decide()
	f.advance(5)
	f.complete()
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Succeeded/Succeeded")
	if len(f.stamps) != 1 {
		t.Errorf("stamps %v, want one", f.stamps)
	}
	if got := f.status.CurrentRollout; got.Revision != "web-2" || got.Stamp != f.stamps[0] {
		t.Errorf("the request does not name its rollout: %+v", got)
	}
	if got := f.status.Causes; len(got) != 1 || got[0].Name != "db" {
		t.Errorf("causes %v, want db", got)
	}
}

func TestOnlyTheCountsOfAStalledRolloutAreReported(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.decide()
	quick := f.status
	f.advance(10)
	f.facts.Rollout.Message = "1 of 2 replicas are updated"
	step := f.decide()
	if diff := cmp.Diff(quick, f.status); diff != "" {
		t.Errorf("progress after ten seconds is worth a write:\n%s", diff)
	}
	f.now = step.RecheckAt
	step = f.decide()
	if f.message() != "the Pods are being replaced" {
		t.Errorf("a rollout that is only slow says %q", f.message())
	}
	f.now = step.RecheckAt
	f.decide()
	ready := meta.FindStatusCondition(f.status.Conditions, v1alpha1.ConditionReady)
	if ready.Message != "the Pods are being replaced: 1 of 2 replicas are updated" {
		t.Errorf("after %s the request says %q", f.now.Sub(f.status.CurrentRollout.StartedAt.Time), ready.Message)
	}
}

func TestARestartIsNotRepeated(t *testing.T) {
	f := newFixture(t)
	f.now = at(60.000001)
	f.kick()
	f.complete()
	f.startPods(-3600) // a node whose clock is an hour late
	f.decide()
	f.expect("Executing/Stamping", "Succeeded/Succeeded")
}

func TestAChangeDuringTheRolloutLeadsToOneMoreAfterIt(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.advance(1)
	f.facts.Changes = freshness.Changes{db: f.now}
	f.decide() // in progress: no second stamp yet
	f.advance(1)
	f.complete()
	f.startPods(61)
	f.kick()
	f.advance(5)
	f.complete()
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Executing/Stamping", "Succeeded/Succeeded")
}

func TestTerminalRequests(t *testing.T) {
	ended := func(t *testing.T) *fixture {
		f := newFixture(t)
		f.kick()
		f.complete()
		f.decide()
		f.steps = nil
		return f
	}
	t.Run("are kept for their TTL and then deleted", func(t *testing.T) {
		f := ended(t)
		if step := f.decide(); step.Delete || !step.RecheckAt.Equal(f.status.CompletedAt.Add(settings.TTL)) {
			t.Errorf("deleted %v, recheck at %s", step.Delete, step.RecheckAt)
		}
		f.advance(3601)
		if step := f.decide(); !step.Delete {
			t.Error("not deleted after its TTL")
		}
	})
	t.Run("are opened by a change they do not cover", func(t *testing.T) {
		f := ended(t)
		f.advance(60)
		f.facts.Changes = freshness.Changes{db: f.now}
		f.kick()
		f.expect("Executing/Stamping")
	})
	t.Run("are opened by an older change of a source that came into scope, and find it fresh", func(t *testing.T) {
		f := ended(t)
		f.advance(60)
		f.facts.Changes[sourceref.Source{Kind: v1alpha1.Secret, Name: "old"}] = at(-3600)
		f.decide()
		f.expect("NoLongerRequired/AlreadyFresh")
	})
	t.Run("observe a spec that changes nothing", func(t *testing.T) {
		f := ended(t)
		f.facts.RequestGeneration = 2
		f.decide()
		f.expect("Succeeded/Succeeded")
		f.expectObserved(2)
	})
	t.Run("say that nobody restarts a workload that no policy selects", func(t *testing.T) {
		f := ended(t)
		f.facts.Policy = policy.Effective{}
		f.advance(60)
		f.requestManualRestart("alice", false)
		f.facts.RequestGeneration = 2
		f.decide()
		f.advance(60)
		f.decide()
		f.expect("NoLongerRequired/NotManaged", "NoLongerRequired/NotManaged")
		f.expectObserved(2)
		if !f.status.CompletedAt.Time.Equal(f.now.Add(-time.Minute)) {
			t.Errorf("completed at %s", f.status.CompletedAt)
		}
	})
	t.Run("stay closed for a change delivered twice", func(t *testing.T) {
		f := ended(t)
		f.advance(60)
		f.decide()
		f.expect("Succeeded/Succeeded")
	})
}

// expectObserved: tools that go by kstatus wait until status and conditions are about the current spec.
func (f *fixture) expectObserved(generation int64) {
	f.t.Helper()
	if f.status.ObservedGeneration != generation {
		f.t.Errorf("the status is about generation %d", f.status.ObservedGeneration)
	}
	for _, condition := range f.status.Conditions {
		if condition.ObservedGeneration != generation {
			f.t.Errorf("%s is about generation %d", condition.Type, condition.ObservedGeneration)
		}
	}
}

func TestWaiting(t *testing.T) {
	cases := map[string]struct {
		change func(*fixture)
		want   string
	}{
		"a suspended policy blocks the restart": {
			func(f *fixture) { f.manage(true) }, "WaitingForGate/PolicySuspended",
		},
		"a rollout in progress goes first": {
			func(f *fixture) { f.facts.Rollout = rollout.State{Message: "1 of 3"} }, "WaitingForRollout/RolloutInProgress",
		},
		"a paused Deployment is left alone": {
			func(f *fixture) { f.facts.Rollout.Paused = true }, "WaitingForRollout/Paused",
		},
		"a Deployment that was paused during a rollout is left alone": {
			func(f *fixture) { f.facts.Rollout = rollout.State{Paused: true, Message: "1 of 3"} }, "WaitingForRollout/Paused",
		},
		"no policy selects the workload": {
			func(f *fixture) { f.facts.Policy = policy.Effective{} }, "NoLongerRequired/NotManaged",
		},
		"the sources are not read yet": {
			func(f *fixture) {
				f.facts.Changes = nil
				f.facts.NeverRead = []string{"secret/db"}
			}, "Pending/Progressing",
		},
		"no source is in scope": {
			func(f *fixture) { f.facts.Changes = nil }, "NoLongerRequired/NotManaged",
		},
		"the Pods are newer than the change": {
			func(f *fixture) { f.startPods(60) }, "NoLongerRequired/AlreadyFresh",
		},
		"the Pods are newer than the change, and a policy is suspended": {
			func(f *fixture) { f.startPods(60); f.manage(true) }, "NoLongerRequired/AlreadyFresh",
		},
		"the Pods are newer than the change, and no window is open": {
			func(f *fixture) { f.startPods(60); f.manageBy(frozen()) }, "NoLongerRequired/AlreadyFresh",
		},
		"the Pods are newer than the change, and the Deployment is paused": {
			func(f *fixture) { f.startPods(60); f.facts.Rollout.Paused = true }, "NoLongerRequired/AlreadyFresh",
		},
		"the Pods are newer than the change, and a rollout of somebody else is stuck": {
			func(f *fixture) {
				f.startPods(60)
				f.facts.Rollout = rollout.State{Failed: true, Message: "1 of 3"}
			}, "NoLongerRequired/AlreadyFresh",
		},
		"the Pods are newer than the change, and the Deployment is paused during a rollout": {
			func(f *fixture) {
				f.startPods(60)
				f.facts.Rollout = rollout.State{Paused: true, Message: "1 of 3"}
			}, "NoLongerRequired/AlreadyFresh",
		},
		"the template of a rollout that is stuck is newer than the change, and some Pod is not": {
			func(f *fixture) {
				f.revision.CreatedAt = at(60)
				f.facts.Rollout = rollout.State{Failed: true, Message: "1 of 3"}
			}, "WaitingForRollout/RolloutBlocked",
		},
		"a rollout in progress goes first while no window is open": {
			func(f *fixture) {
				f.manageBy(frozen())
				f.facts.Rollout = rollout.State{Message: "1 of 3"}
			}, "WaitingForRollout/RolloutInProgress",
		},
		"a rollout that is stuck without the change waits for its window": {
			func(f *fixture) {
				f.manageBy(frozen())
				f.facts.Rollout = rollout.State{Failed: true, Message: "1 of 3"}
			}, "WaitingForGate/OutsideSchedule",
		},
		"the rollout is newer than the change": {
			func(f *fixture) { f.revision.CreatedAt = at(60); f.startPods(60) }, "NoLongerRequired/AlreadyFresh",
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			tc.change(f)
			if step := f.decide(); step.Stamp != "" {
				t.Errorf("stamped %s", step.Stamp)
			}
			f.expect(tc.want)
		})
	}
}

func TestASuspendedPolicyDoesNotHideARolloutInProgress(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.manage(true)
	f.complete()
	f.decide()
	f.expect("Executing/Stamping", "Succeeded/Succeeded")
}

// I2: a replica that was behind may have taken a restart in progress for somebody else's.
func TestAManualRestartMistakenForAnotherIsFollowedAgain(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	f.kick()
	f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	f.status.Phase = v1alpha1.PhaseWaitingForRollout
	f.decide()
	f.expect("Executing/Stamping", "Executing/AwaitingManualReplacement")
}

func TestAWorkloadWithoutARequestGetsOneOnlyForStalePods(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*fixture)
		want   bool
	}{
		"stale Pods":  {func(*fixture) {}, true},
		"fresh Pods":  {func(f *fixture) { f.startPods(60) }, false},
		"not managed": {func(f *fixture) { f.facts.Policy = policy.Effective{} }, false},
		"a rollout that does not deliver the change": {func(f *fixture) { f.facts.Rollout.Complete = false }, true},
		"a rollout that delivers the change": {func(f *fixture) {
			f.facts.Rollout.Complete = false
			f.revision.CreatedAt = at(62)
		}, false},
		"suspended policy": {func(f *fixture) { f.manage(true) }, true},
		"stale Pods below a partition, with a template older than the change": {
			func(f *fixture) { f.facts.Rollout.Partitioned = true }, true,
		},
		"stale Pods below a partition, with a template newer than the change": {
			func(f *fixture) {
				f.facts.Rollout.Partitioned = true
				f.revision.CreatedAt = at(62)
			}, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			tc.change(f)
			f.facts = f.gathered()
			if got := assess.Of(nil, &f.facts, f.now); (len(got.ReopenedBy) > 0) != tc.want || got.Stage.Ended() == tc.want {
				t.Errorf("it opens for %v (need %v)", got.ReopenedBy, got.Need)
			}
		})
	}
}

func TestARestartWaitsUntilEverySourceIsRead(t *testing.T) {
	f := newFixture(t)
	f.facts.NewerVersionUnread = []string{"secret/db"}
	if step := f.decide(); !step.RecheckAt.After(f.now) {
		t.Error("the request is never rechecked")
	}
	f.facts.NewerVersionUnread = nil
	f.kick()
	f.expect("Pending/Progressing", "Executing/Stamping")
}

func TestTheGateMessageIsBounded(t *testing.T) {
	f := newFixture(t)
	f.facts.Missing = []string{strings.Repeat("ü", 2000)}
	f.decide()
	if got := f.status.Gate.Message; len(got) > 1024 || !utf8.ValidString(got) {
		t.Errorf("%d bytes", len(got))
	}
}

func TestARestartThatWasPausedIsNotOverdueWhenItIsResumed(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.decide()
	f.advance(5)
	f.facts.Rollout = rollout.State{Paused: true, Message: "1 of 2 replicas are updated"}
	f.decide()
	f.advance(3600)
	f.facts.Rollout = rollout.State{Message: "1 of 2 replicas are updated"}
	f.decide()
	f.advance(20)
	f.complete()
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Executing/Paused", "Executing/RollingOut", "Succeeded/Succeeded")
}

// A recreated workload has adopted Pods that are older than the workload. The process that saw this has recorded a waiting restart, and
// another process is the leader when the window opens.
func TestARestartThatHasWaitedIsNotDismissedForTheAgeOfTheWorkload(t *testing.T) {
	f := newFixture(t)
	f.manageBy(frozen())
	f.decide()
	f.facts.CreatedAt = at(70)
	f.facts.Checked.Through = at(70)
	f.advance(600)
	f.manage(false)
	f.decide()
	f.advance(1)
	f.kick() // The process died before it had written the stamp.
	f.expect("WaitingForGate/OutsideSchedule", "Executing/Stamping", "Executing/Stamping")
}

// As above, where it waited for a rollout.
func TestARestartThatHasWaitedForARolloutIsNotDismissedForTheAgeOfTheWorkload(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout.Paused = true
	f.decide()
	f.facts.Rollout.Paused = false
	f.facts.CreatedAt = at(70)
	f.facts.Checked.Through = at(70)
	f.advance(600)
	f.decide()
	f.advance(1)
	f.kick()
}

func TestAWorkloadThatHasTakenOverItsRevisionIsWaitedFor(t *testing.T) {
	f := newFixture(t)
	f.facts.CreatedAt = at(50) // kubectl delete --cascade=orphan, and recreated
	f.facts.Rollout = rollout.State{Message: "0 of 1 replicas are available"}
	f.revision.CreatedAt = at(-3600)
	f.decide()
	f.expect("WaitingForRollout/RolloutInProgress")
}

// The Pods of an earlier restart were replaced long ago. A later change waits for its window when the policy is deleted.
func TestARestartThatHasEndedDoesNotSucceedOnceMore(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	f.kick()
	f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	f.decide()
	f.advance(60)
	f.startPods(121)
	f.decide()
	f.advance(600)
	f.facts.Changes = freshness.Changes{db: f.now}
	f.manageBy(frozen())
	f.decide()
	f.advance(60)
	f.facts.Policy = policy.Effective{}
	f.facts.Changes = nil
	f.decide()
	f.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Succeeded/Succeeded", "WaitingForGate/OutsideSchedule",
		"NoLongerRequired/NotManaged")
}

// The watch of workloads may lag, so that a change is delivered without its newest consumer.
func TestALeaderChecksTheSecondOfAChangeThatItHasNotCheckedYet(t *testing.T) {
	for name, tc := range map[string]struct {
		leaderSince time.Time
		checked     freshness.Changes
		stale       bool
	}{
		"a change of its own time": {leaderSince: at(0), stale: true},
		"a change that it checked": {leaderSince: at(0), checked: freshness.Changes{db: at(60.5)}},
		"a change from before":     {leaderSince: at(61)},
		"the plugin":               {},
	} {
		f := newFixture(t)
		f.facts.Changes = freshness.Changes{db: at(60.5)}
		f.facts.LeaderSince = tc.leaderSince
		f.facts.Checked.Changes = tc.checked
		f.revision.CreatedAt = at(60)
		f.startPods(60)
		f.facts = f.gathered()
		if got := assess.Of(nil, &f.facts, at(70)); (len(got.ReopenedBy) > 0) != tc.stale {
			t.Errorf("%s: opens a request for %v", name, got.ReopenedBy)
		}
	}
}

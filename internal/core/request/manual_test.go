package request_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// overriding is a fixture without open changes, in which alice requests a restart with an override during a freeze.
func overriding(t *testing.T) *fixture {
	t.Helper()
	f := newFixture(t)
	f.startPods(61)
	f.decide()
	f.manageBy(frozen())
	f.advance(60)
	f.requestManualRestart("alice", true)
	f.steps = nil
	return f
}

// An override applies to the restart that it was requested with, and to no later restart.
func TestAnOverrideEndsWithTheRestartItWasFor(t *testing.T) {
	for name, tc := range map[string]struct {
		fulfil func(*fixture)
		want   []string
	}{
		"made by somebody else": {func(f *fixture) {
			f.facts.Rollout = rollout.State{Message: "somebody rolls out"}
			f.revision = rollout.Revision{Name: "web-2", CreatedAt: f.now.Truncate(time.Second)}
			f.decide()
			f.advance(10)
			f.complete()
		}, []string{"WaitingForRollout/RolloutInProgress", "WaitingForGate/OutsideSchedule"}},
		"made by somebody else, whose rollout does not complete": {func(f *fixture) {
			f.revision = rollout.Revision{Name: "web-2", CreatedAt: f.now.Truncate(time.Second)}
			f.advance(10)
			f.complete()
			f.facts.Rollout = rollout.State{Failed: true, Message: "2 of 3 updated replicas are available"}
			f.decide()
		}, []string{"NoLongerRequired/AlreadyFresh", "WaitingForGate/OutsideSchedule"}},
		"made by somebody else, over one of KICK's that does not complete": {func(f *fixture) {
			f.kick()
			f.decide()
			f.advance(60)
			f.requestManualRestart("alice", true)
			f.advance(60)
			f.revision = rollout.Revision{Name: "web-3", CreatedAt: f.now.Truncate(time.Second)} // kubectl set image leaves restartedAt as it is.
			f.advance(10)
			f.complete()
			f.facts.Rollout = rollout.State{Message: "2 of 3 updated replicas are available"}
			f.decide()
			f.facts.Rollout.Failed = true
		}, []string{"Executing/Stamping", "Executing/RollingOut", "Executing/RollingOut", "WaitingForGate/OutsideSchedule"}},
		"its record lost while no policy selected the workload": {func(f *fixture) {
			f.kick()
			f.decide()
			f.advance(5)
			f.complete()
			f.decide()
			f.advance(60)
			f.facts.Stamp = "" // A tool resets the template.
			f.revision = rollout.Revision{Name: "web-3", CreatedAt: f.now.Truncate(time.Second)}
			f.complete()
			f.advance(60)
			f.facts.Changes = freshness.Changes{db: f.now}
			f.decide()
			managed := f.facts.Policy
			f.facts.Policy = policy.Effective{}
			f.decide()
			f.facts.Policy = managed
		}, []string{"Executing/Stamping", "Executing/RollingOut", "Succeeded/Succeeded", "WaitingForGate/OutsideSchedule",
			"NoLongerRequired/NotManaged", "WaitingForGate/OutsideSchedule"}},
	} {
		t.Run(name, func(t *testing.T) {
			f := overriding(t)
			tc.fulfil(f)
			f.advance(10)
			f.facts.Changes = freshness.Changes{db: f.now}
			f.advance(1)
			facts := f.gathered()
			if request.Explain(&f.status, facts, f.settings, f.now).GateInput.Override {
				t.Error("the gate is explained as if the override applied to the next restart")
			}
			f.decide()
			f.expect(tc.want...)
		})
	}
}

func TestAnOverrideAppliesToAStampThatIsWrittenAgain(t *testing.T) {
	f := overriding(t)
	f.kick()
	f.decide()
	f.facts.Stamp = ""
	f.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
	f.facts.Rollout = rollout.State{Complete: true}
	f.decide()
	f.advance(10)
	f.kick()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Executing/Stamping", "Executing/Stamping")
	if !f.status.CurrentRollout.Manual {
		t.Error("the restart is not recorded as manual")
	}
}

func TestAManualRestartEndsIfItsPolicyIsDeletedBeforeTheStampIsWritten(t *testing.T) {
	f := overriding(t)
	f.decide()
	f.facts.Policy = policy.Effective{}
	f.decide()
	f.expect("Executing/Stamping", "NoLongerRequired/NotManaged")
}

func TestAManualRestartDoesNotWaitForARolloutThatLeavesOlderPods(t *testing.T) {
	for name, state := range map[string]rollout.State{
		"a Pod hangs":               {Missing: 1, Progress: rollout.Progress{Updated: 1}},
		"a rollout hangs, half way": {Missing: 1, Progress: rollout.Progress{Updated: 1, Remaining: 2}},
	} {
		t.Run(name, func(t *testing.T) {
			f := overriding(t)
			f.facts.Rollout = state
			f.podSummary.ProgressedAt = f.now
			f.pods = []freshness.Pod{{CreatedAt: at(61)}}
			f.decide()
			f.expect("Executing/Stamping")
		})
	}
}

func TestAManualRestartInterruptsKICKsOwnRolloutOnceItsGateIsOpen(t *testing.T) {
	f := overriding(t)
	f.kick()
	f.decide()
	f.advance(5)
	f.requestManualRestart("bob", false)
	f.decide()
	f.advance(5)
	f.requestManualRestart("alice", true)
	f.kick()
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Executing/RollingOut", "Executing/Stamping", "Executing/RollingOut")
	if history := f.status.History; len(history) != 2 || history[1].Result != v1alpha1.ResultSuperseded {
		t.Errorf("history %+v", history)
	}
}

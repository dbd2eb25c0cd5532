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

// overriding is a world without open changes in which alice asks for a restart during a freeze, with the right to it.
func overriding(t *testing.T) *fixture {
	t.Helper()
	w := newFixture(t)
	w.startPods(61)
	w.decide()
	w.manageBy(frozen())
	w.advance(60)
	w.requestManualRestart("alice", true)
	w.steps = nil
	return w
}

// What a person may override is the restart she asked for, and no later one.
func TestAnOverrideEndsWithTheRestartItWasFor(t *testing.T) {
	for name, tc := range map[string]struct {
		fulfil func(*fixture)
		want   []string
	}{
		"made by somebody else": {func(w *fixture) {
			w.facts.Rollout = rollout.State{Message: "somebody rolls out"}
			w.revision = rollout.Revision{Name: "web-2", CreatedAt: w.now.Truncate(time.Second)}
			w.decide()
			w.advance(10)
			w.complete()
		}, []string{"WaitingForRollout/RolloutInProgress", "WaitingForGate/OutsideSchedule"}},
		"made by somebody else, whose rollout does not complete": {func(w *fixture) {
			w.revision = rollout.Revision{Name: "web-2", CreatedAt: w.now.Truncate(time.Second)}
			w.advance(10)
			w.complete()
			w.facts.Rollout = rollout.State{Failed: true, Message: "2 of 3 updated replicas are available"}
			w.decide()
		}, []string{"NoLongerRequired/AlreadyFresh", "WaitingForGate/OutsideSchedule"}},
		"made by somebody else, over one of KICK's that does not complete": {func(w *fixture) {
			w.kick()
			w.decide()
			w.advance(60)
			w.requestManualRestart("alice", true)
			w.advance(60)
			w.revision = rollout.Revision{Name: "web-3", CreatedAt: w.now.Truncate(time.Second)} // kubectl set image leaves restartedAt as it is.
			w.advance(10)
			w.complete()
			w.facts.Rollout = rollout.State{Message: "2 of 3 updated replicas are available"}
			w.decide()
			w.facts.Rollout.Failed = true
		}, []string{"Executing/Stamping", "Executing/RollingOut", "Executing/RollingOut", "WaitingForGate/OutsideSchedule"}},
		"its record lost while no policy selected the workload": {func(w *fixture) {
			w.kick()
			w.decide()
			w.advance(5)
			w.complete()
			w.decide()
			w.advance(60)
			w.facts.Stamp = "" // A tool resets the template.
			w.revision = rollout.Revision{Name: "web-3", CreatedAt: w.now.Truncate(time.Second)}
			w.complete()
			w.advance(60)
			w.facts.Changes = freshness.Changes{db: w.now}
			w.decide()
			managed := w.facts.Policy
			w.facts.Policy = policy.Effective{}
			w.decide()
			w.facts.Policy = managed
		}, []string{"Executing/Stamping", "Executing/RollingOut", "Succeeded/Succeeded", "WaitingForGate/OutsideSchedule",
			"NoLongerRequired/NotManaged", "WaitingForGate/OutsideSchedule"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := overriding(t)
			tc.fulfil(w)
			w.advance(10)
			w.facts.Changes = freshness.Changes{db: w.now}
			w.advance(1)
			facts := w.gathered()
			if request.Explain(&w.status, facts, w.settings, w.now).GateInput.Override {
				t.Error("the gate is explained as if she overrode the next restart")
			}
			w.decide()
			w.expect(tc.want...)
		})
	}
}

func TestAnOverrideAppliesToAStampThatIsWrittenAgain(t *testing.T) {
	w := overriding(t)
	w.kick()
	w.decide()
	w.facts.Stamp = ""
	w.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
	w.facts.Rollout = rollout.State{Complete: true}
	w.decide()
	w.advance(10)
	w.kick()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Executing/Stamping", "Executing/Stamping")
	if !w.status.CurrentRollout.Manual {
		t.Error("the restart is not said to be asked for")
	}
}

func TestAManualRestartEndsIfItsPolicyIsDeletedBeforeTheStampIsWritten(t *testing.T) {
	w := overriding(t)
	w.decide()
	w.facts.Policy = policy.Effective{}
	w.decide()
	w.expect("Executing/Stamping", "NoLongerRequired/NotManaged")
}

func TestAManualRestartDoesNotWaitForARolloutThatLeavesOlderPods(t *testing.T) {
	for name, state := range map[string]rollout.State{
		"a Pod hangs":               {Missing: 1, Progress: rollout.Progress{Updated: 1}},
		"a rollout hangs, half way": {Missing: 1, Progress: rollout.Progress{Updated: 1, Remaining: 2}},
	} {
		t.Run(name, func(t *testing.T) {
			w := overriding(t)
			w.facts.Rollout = state
			w.podSummary.ProgressedAt = w.now
			w.pods = []freshness.Pod{{CreatedAt: at(61)}}
			w.decide()
			w.expect("Executing/Stamping")
		})
	}
}

func TestAManualRestartInterruptsKICKsOwnRolloutOnceItsGateIsOpen(t *testing.T) {
	w := overriding(t)
	w.kick()
	w.decide()
	w.advance(5)
	w.requestManualRestart("bob", false)
	w.decide()
	w.advance(5)
	w.requestManualRestart("alice", true)
	w.kick()
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Executing/RollingOut", "Executing/Stamping", "Executing/RollingOut")
	if history := w.status.History; len(history) != 2 || history[1].Result != v1alpha1.ResultSuperseded {
		t.Errorf("history %+v", history)
	}
}

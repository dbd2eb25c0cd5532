package request_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestRolloutsThatDoNotComplete(t *testing.T) {
	t.Run("a failed one fails the request", func(t *testing.T) {
		f := newFixture(t)
		f.kick()
		f.facts.Rollout.Failed = true
		f.decide()
		f.decide()
		f.expect("Executing/Stamping", "Failed/RolloutFailed", "Failed/RolloutFailed")
	})
	t.Run("a slow one fails the request at its deadline", func(t *testing.T) {
		f := newFixture(t)
		f.kick()
		f.decide()
		f.advance(15 * 60)
		f.decide()
		f.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutDeadlineExceeded")
	})
	t.Run("a slow one whose template has a newer change fails the request permanently", func(t *testing.T) {
		f := newFixture(t)
		f.kick()
		f.decide()
		f.facts.Changes = freshness.Changes{db: at(62)}
		f.revision.CreatedAt = at(63)
		f.advance(16 * 60)
		f.decide()
		f.decide()
		f.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutDeadlineExceeded", "Failed/RolloutDeadlineExceeded")
	})
	t.Run("one whose Pods are replaced manually has no deadline", func(t *testing.T) {
		f := newFixture(t)
		f.kick()
		f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
		f.decide()
		f.advance(3600)
		f.facts.Rollout.Complete = false // somebody has deleted a Pod
		f.decide()
		f.complete()
		f.facts.Rollout.OnDelete = true
		f.decide()
		f.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Executing/AwaitingManualReplacement", "Succeeded/Succeeded")
	})
	t.Run("one that another template has started again gets a full deadline", func(t *testing.T) {
		f := newFixture(t)
		f.kick()
		f.decide()
		f.advance(14 * 60)
		f.revision = rollout.Revision{Name: "web-3", CreatedAt: f.now}
		f.advance(60)
		f.decide()
		f.advance(14 * 60)
		f.decide()
		f.expect("Executing/Stamping", "Executing/RollingOut", "Executing/RollingOut", "Failed/RolloutDeadlineExceeded")
	})
	t.Run("a newer change is stamped over a failed one", func(t *testing.T) {
		f := newFixture(t)
		f.kick()
		f.advance(10)
		f.facts.Changes = freshness.Changes{db: f.now}
		f.facts.Rollout.Failed = true
		f.kick()
		f.expect("Executing/Stamping", "Executing/Stamping")
	})
	t.Run("somebody else's that is stuck blocks a newer change only until the deadline", func(t *testing.T) {
		f := newFixture(t)
		f.facts.Rollout = rollout.State{Message: "stuck"}
		f.decide()
		f.advance(15 * 60)
		f.kick()
		f.expect("WaitingForRollout/RolloutInProgress", "Executing/Stamping")
	})
	t.Run("somebody else's that is stuck and has the change is waited for", func(t *testing.T) {
		f := newFixture(t)
		f.facts.Rollout = rollout.State{Message: "stuck"}
		f.revision.CreatedAt = at(60)
		f.advance(3600)
		f.decide()
		f.expect("WaitingForRollout/RolloutInProgress")
	})
}

// A restart has failed, and new content fixes it. An autoscaler scales the Deployment at the moment of the restart. The Deployment
// controller then observes the new generation with the failure of the old template, and creates the ReplicaSet of the current template only
// later.
func TestTheFailureOfAnOldTemplateDoesNotFailTheFix(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.decide()
	f.advance(600)
	f.facts.Rollout = rollout.State{Failed: true, FailedAt: f.now, FailedRevision: "web-2"}
	former := f.facts.Rollout
	f.decide()
	f.facts.Changes[db] = f.now
	f.advance(1)
	f.kick()
	f.facts.Rollout = former
	f.revision = rollout.Revision{}
	f.decide()
	f.revision = rollout.Revision{Name: "web-3", CreatedAt: f.now}
	f.decide()
	f.complete()
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutFailed", "Executing/Stamping", "Executing/RollingOut",
		"Executing/RollingOut", "Succeeded/Succeeded")
}

// The last rollout was long ago. Somebody rolls out another image just when a restart falls due.
func TestADeployThatStartsWhenARestartIsDueDeliversTheChange(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout = rollout.State{Message: "0 of 3 replicas are updated"}
	f.revision = rollout.Revision{}
	f.advance(24 * 3600)
	f.facts.Changes[db] = f.now
	f.advance(4)
	f.decide()
	f.complete()
	f.revision = rollout.Revision{Name: "web-2", CreatedAt: f.now}
	f.decide()
	f.expect("WaitingForRollout/RolloutInProgress", "NoLongerRequired/AlreadyFresh")
}

// The Pods of a restart that fails crash, and have read a later change by themselves when the restart is checked.
func TestARestartThatFailsStaysFailedWhereALaterChangeDidNotHelp(t *testing.T) {
	f := newFixture(t)
	f.manage(false, withQuietPeriod())
	f.advance(10)
	f.kick()
	f.decide()
	f.advance(10)
	f.facts.Rollout.Failed = true
	f.facts.Changes[db] = f.now
	f.advance(1)
	f.decide()
	f.startPods(f.now.Sub(noon).Seconds())
	f.advance(5)
	f.decide()
	f.advance(15 * 60)
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "WaitingForGate/QuietPeriod", "WaitingForRollout/RolloutInProgress",
		"Failed/RolloutFailed")
}

// A restart has failed. The Secret changes, and somebody rolls out another image, which takes longer than the deadline and completes.
func TestASlowRolloutOfSomebodyElseIsNoFailedRestart(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.decide()
	f.advance(10)
	f.facts.Rollout.Failed = true
	f.decide()
	f.advance(600)
	f.facts.Changes[db] = f.now
	f.advance(1)
	f.revision = rollout.Revision{Name: "web-3", CreatedAt: f.now.Truncate(time.Second)} // kubectl set image leaves restartedAt as it is.
	f.facts.Rollout = rollout.State{Message: "8 of 10 replicas are updated"}
	f.startPods(f.now.Sub(noon).Truncate(time.Second).Seconds())
	f.decide()
	f.advance(16 * 60)
	f.decide()
	f.advance(60)
	f.complete()
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutFailed", "WaitingForRollout/RolloutInProgress",
		"NoLongerRequired/AlreadyFresh", "NoLongerRequired/AlreadyFresh")
}

// With update strategy OnDelete somebody replaces the last Pod manually just when the window opens.
func TestManuallyReplacedPodsAreNotAFailedRestart(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout.OnDelete = true
	f.kick()
	f.facts.Rollout = rollout.State{OnDelete: true, Complete: true}
	f.decide()
	f.advance(60)
	f.startPods(f.now.Sub(noon).Truncate(time.Second).Seconds())
	f.decide()
	f.advance(3600)
	f.facts.Changes[db] = f.now
	f.manageBy(frozen())
	f.decide()
	f.advance(60)
	f.startPods(f.now.Sub(noon).Truncate(time.Second).Seconds())
	f.facts.Rollout = rollout.State{OnDelete: true, Message: "2 of 3 replicas exist"}
	f.manage(false)
	f.decide()
	f.facts.Rollout = rollout.State{OnDelete: true, Complete: true}
	f.advance(5)
	f.decide()
	f.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Succeeded/Succeeded", "WaitingForGate/OutsideSchedule",
		"WaitingForRollout/RolloutInProgress", "NoLongerRequired/AlreadyFresh")
}

// A Deployment of one Pod, with strategy Recreate, got a wrong password, and crashes. While it waits to be started again somebody corrects
// the Secret, which it has not read yet.
func TestTheFixOfAFailedRestartIsNotAFailure(t *testing.T) {
	f := newFixture(t)
	f.manage(false, withQuietPeriod())
	f.advance(10)
	f.kick()
	f.decide()
	f.advance(600)
	f.facts.Rollout = rollout.State{Failed: true, Message: "0 of 1 updated replicas are available"}
	f.startPods(72)
	f.decide()
	f.advance(60)
	f.facts.Changes[db] = f.now
	f.advance(1)
	f.decide()
	f.advance(5)
	f.kick()
	f.advance(10)
	f.complete()
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutFailed", "WaitingForGate/QuietPeriod", "Executing/Stamping",
		"Succeeded/Succeeded")
}

// The Pod of a failed restart is replaced just after somebody has corrected the Secret. It needs half a minute to get ready.
func TestAPodWithTheFixGetsTimeToBecomeReady(t *testing.T) {
	f := newFixture(t)
	f.manage(false, withQuietPeriod())
	f.advance(10)
	f.kick()
	f.decide()
	f.advance(600)
	f.facts.Rollout = rollout.State{Failed: true, Message: "0 of 1 updated replicas are available"}
	f.startPods(72)
	f.decide()
	f.facts.Changes[db] = f.now
	f.advance(1)
	f.decide()
	f.advance(5)
	f.startPods(675)
	f.decide()
	f.advance(30)
	f.facts.Rollout = rollout.State{Complete: true}
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutFailed", "WaitingForGate/QuietPeriod",
		"WaitingForRollout/RolloutInProgress", "NoLongerRequired/AlreadyFresh")
}

func TestAFailureIncludesTheDiagnosis(t *testing.T) {
	for name, failed := range map[string]bool{"the controller gave up": true, "the deadline has passed": false} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.kick()
			f.diagnosis = "its Pods are refused: exceeded quota"
			f.decide()
			f.facts.Rollout.Failed = failed
			f.advance(15 * 60)
			f.decide()
			if message := f.status.Conditions[0].Message; !strings.HasSuffix(message, ": rolling; "+f.diagnosis) {
				t.Errorf("message %q", message)
			}
		})
	}
}

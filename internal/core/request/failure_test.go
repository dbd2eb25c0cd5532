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
		w := newFixture(t)
		w.kick()
		w.facts.Rollout.Failed = true
		w.decide()
		w.decide()
		w.expect("Executing/Stamping", "Failed/RolloutFailed", "Failed/RolloutFailed")
	})
	t.Run("a slow one fails the request at its deadline", func(t *testing.T) {
		w := newFixture(t)
		w.kick()
		w.decide()
		w.advance(15 * 60)
		w.decide()
		w.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutDeadlineExceeded")
	})
	t.Run("a slow one whose template carries a newer change fails the request for good", func(t *testing.T) {
		w := newFixture(t)
		w.kick()
		w.decide()
		w.facts.Changes = freshness.Changes{db: at(62)}
		w.revision.CreatedAt = at(63)
		w.advance(16 * 60)
		w.decide()
		w.decide()
		w.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutDeadlineExceeded", "Failed/RolloutDeadlineExceeded")
	})
	t.Run("one whose Pods are replaced by hand takes as long as it takes", func(t *testing.T) {
		w := newFixture(t)
		w.kick()
		w.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
		w.decide()
		w.advance(3600)
		w.facts.Rollout.Complete = false // somebody has deleted a Pod
		w.decide()
		w.complete()
		w.facts.Rollout.OnDelete = true
		w.decide()
		w.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Executing/AwaitingManualReplacement", "Succeeded/Succeeded")
	})
	t.Run("one that another template has begun anew has all its time", func(t *testing.T) {
		w := newFixture(t)
		w.kick()
		w.decide()
		w.advance(14 * 60)
		w.revision = rollout.Revision{Name: "web-3", CreatedAt: w.now}
		w.advance(60)
		w.decide()
		w.advance(14 * 60)
		w.decide()
		w.expect("Executing/Stamping", "Executing/RollingOut", "Executing/RollingOut", "Failed/RolloutDeadlineExceeded")
	})
	t.Run("a newer change is stamped over a failed one", func(t *testing.T) {
		w := newFixture(t)
		w.kick()
		w.advance(10)
		w.facts.Changes = freshness.Changes{db: w.now}
		w.facts.Rollout.Failed = true
		w.kick()
		w.expect("Executing/Stamping", "Executing/Stamping")
	})
	t.Run("somebody else's that is stuck holds a newer change back only for a time", func(t *testing.T) {
		w := newFixture(t)
		w.facts.Rollout = rollout.State{Message: "stuck"}
		w.decide()
		w.advance(15 * 60)
		w.kick()
		w.expect("WaitingForRollout/RolloutInProgress", "Executing/Stamping")
	})
	t.Run("somebody else's that is stuck and carries the change is waited for", func(t *testing.T) {
		w := newFixture(t)
		w.facts.Rollout = rollout.State{Message: "stuck"}
		w.revision.CreatedAt = at(60)
		w.advance(3600)
		w.decide()
		w.expect("WaitingForRollout/RolloutInProgress")
	})
}

// A restart has failed, and new content is the cure. An autoscaler scales in the same moment as it is stamped: the Deployment controller
// notes the new generation with the failure of the former template, and makes the ReplicaSet of the present one only then.
func TestTheFailureOfAnOldTemplateDoesNotFailTheFix(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.decide()
	w.advance(600)
	w.facts.Rollout = rollout.State{Failed: true, FailedAt: w.now, FailedRevision: "web-2"}
	former := w.facts.Rollout
	w.decide()
	w.facts.Changes[db] = w.now
	w.advance(1)
	w.kick()
	w.facts.Rollout = former
	w.revision = rollout.Revision{}
	w.decide()
	w.revision = rollout.Revision{Name: "web-3", CreatedAt: w.now}
	w.decide()
	w.complete()
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutFailed", "Executing/Stamping", "Executing/RollingOut",
		"Executing/RollingOut", "Succeeded/Succeeded")
}

// The last rollout was long ago. Somebody rolls out another image just when a restart falls due.
func TestADeployThatStartsWhenARestartIsDueDeliversTheChange(t *testing.T) {
	w := newFixture(t)
	w.facts.Rollout = rollout.State{Message: "0 of 3 replicas are updated"}
	w.revision = rollout.Revision{}
	w.advance(24 * 3600)
	w.facts.Changes[db] = w.now
	w.advance(4)
	w.decide()
	w.complete()
	w.revision = rollout.Revision{Name: "web-2", CreatedAt: w.now}
	w.decide()
	w.expect("WaitingForRollout/RolloutInProgress", "NoLongerRequired/AlreadyFresh")
}

// The Pods of a restart that fails crash, and have read a later change by themselves when it is judged.
func TestARestartThatFailsStaysFailedWhereALaterChangeDidNotHelp(t *testing.T) {
	w := newFixture(t)
	w.manage(false, withQuietPeriod())
	w.advance(10)
	w.kick()
	w.decide()
	w.advance(10)
	w.facts.Rollout.Failed = true
	w.facts.Changes[db] = w.now
	w.advance(1)
	w.decide()
	w.startPods(w.now.Sub(noon).Seconds())
	w.advance(5)
	w.decide()
	w.advance(15 * 60)
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "WaitingForGate/QuietPeriod", "WaitingForRollout/RolloutInProgress",
		"Failed/RolloutFailed")
}

// A restart has failed. The Secret changes, and somebody rolls out another image, which takes longer than the deadline and completes.
func TestASlowRolloutOfSomebodyElseIsNoFailedRestart(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.decide()
	w.advance(10)
	w.facts.Rollout.Failed = true
	w.decide()
	w.advance(600)
	w.facts.Changes[db] = w.now
	w.advance(1)
	w.revision = rollout.Revision{Name: "web-3", CreatedAt: w.now.Truncate(time.Second)} // kubectl set image leaves restartedAt as it is.
	w.facts.Rollout = rollout.State{Message: "8 of 10 replicas are updated"}
	w.startPods(w.now.Sub(noon).Truncate(time.Second).Seconds())
	w.decide()
	w.advance(16 * 60)
	w.decide()
	w.advance(60)
	w.complete()
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutFailed", "WaitingForRollout/RolloutInProgress",
		"NoLongerRequired/AlreadyFresh", "NoLongerRequired/AlreadyFresh")
}

// With update strategy OnDelete somebody replaces the last Pod by hand just when the window opens.
func TestManuallyReplacedPodsAreNotAFailedRestart(t *testing.T) {
	w := newFixture(t)
	w.facts.Rollout.OnDelete = true
	w.kick()
	w.facts.Rollout = rollout.State{OnDelete: true, Complete: true}
	w.decide()
	w.advance(60)
	w.startPods(w.now.Sub(noon).Truncate(time.Second).Seconds())
	w.decide()
	w.advance(3600)
	w.facts.Changes[db] = w.now
	w.manageBy(frozen())
	w.decide()
	w.advance(60)
	w.startPods(w.now.Sub(noon).Truncate(time.Second).Seconds())
	w.facts.Rollout = rollout.State{OnDelete: true, Message: "2 of 3 replicas exist"}
	w.manage(false)
	w.decide()
	w.facts.Rollout = rollout.State{OnDelete: true, Complete: true}
	w.advance(5)
	w.decide()
	w.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Succeeded/Succeeded", "WaitingForGate/OutsideSchedule",
		"WaitingForRollout/RolloutInProgress", "NoLongerRequired/AlreadyFresh")
}

// A Deployment of one Pod, with strategy Recreate, got a wrong password, and crashes. While it waits to be started again somebody corrects
// the Secret, which it has not read yet.
func TestTheFixOfAFailedRestartIsNotAFailure(t *testing.T) {
	w := newFixture(t)
	w.manage(false, withQuietPeriod())
	w.advance(10)
	w.kick()
	w.decide()
	w.advance(600)
	w.facts.Rollout = rollout.State{Failed: true, Message: "0 of 1 updated replicas are available"}
	w.startPods(72)
	w.decide()
	w.advance(60)
	w.facts.Changes[db] = w.now
	w.advance(1)
	w.decide()
	w.advance(5)
	w.kick()
	w.advance(10)
	w.complete()
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutFailed", "WaitingForGate/QuietPeriod", "Executing/Stamping",
		"Succeeded/Succeeded")
}

// The Pod of a failed restart is replaced just after somebody has corrected the Secret. It needs half a minute to get ready.
func TestAPodWithTheFixGetsTimeToBecomeReady(t *testing.T) {
	w := newFixture(t)
	w.manage(false, withQuietPeriod())
	w.advance(10)
	w.kick()
	w.decide()
	w.advance(600)
	w.facts.Rollout = rollout.State{Failed: true, Message: "0 of 1 updated replicas are available"}
	w.startPods(72)
	w.decide()
	w.facts.Changes[db] = w.now
	w.advance(1)
	w.decide()
	w.advance(5)
	w.startPods(675)
	w.decide()
	w.advance(30)
	w.facts.Rollout = rollout.State{Complete: true}
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutFailed", "WaitingForGate/QuietPeriod",
		"WaitingForRollout/RolloutInProgress", "NoLongerRequired/AlreadyFresh")
}

func TestAFailureIncludesTheDiagnosis(t *testing.T) {
	for name, failed := range map[string]bool{"the controller gave up": true, "the deadline has passed": false} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			w.kick()
			w.diagnosis = "its Pods are refused: exceeded quota"
			w.decide()
			w.facts.Rollout.Failed = failed
			w.advance(15 * 60)
			w.decide()
			if message := w.status.Conditions[0].Message; !strings.HasSuffix(message, ": rolling; "+w.diagnosis) {
				t.Errorf("message %q", message)
			}
		})
	}
}

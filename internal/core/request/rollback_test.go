package request_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// restartSlowly begins a restart that is still rolling out when people look.
func (w *fixture) restartSlowly() {
	w.t.Helper()
	w.kick()
	w.decide()
	w.advance(45)
}

// undo is kubectl rollout undo.
func (w *fixture) undo() {
	w.facts.Stamp = ""
	w.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
	w.startPods(1)
}

// The new Pods fail, and somebody runs kubectl rollout undo.
func TestARestartThatIsRolledBackIsNotRepeated(t *testing.T) {
	w := newFixture(t)
	w.restartSlowly()
	w.undo()
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolledBack")

	w.facts.Rollout = rollout.State{Complete: true}
	for range 3 {
		w.advance(2 * settings.TTL.Seconds())
		if step := w.decide(); step.Delete || step.Stamp != "" {
			t.Fatalf("deleted %t, stamp %q: without the request the change would be rolled out again", step.Delete, step.Stamp)
		}
	}
	w.facts.Changes[db] = w.now
	w.advance(1)
	w.kick() // The mended content.
	w.decide()
	w.advance(60)
	w.complete()
	w.decide()
	if got := w.steps[len(w.steps)-1]; got != "Succeeded/Succeeded" {
		t.Errorf("the next change ends in %s", got)
	}
}

func TestAFailureIsKeptUntilItRecovers(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.decide()
	w.facts.Rollout = rollout.State{Failed: true, Message: "0 of 1 replicas are available"}
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutFailed")
	w.advance(2 * settings.TTL.Seconds())
	if step := w.decide(); step.Delete {
		t.Error("deleted while new Pods still fail")
	}
	w.complete() // Somebody has mended the workload.
	w.decide()
	w.expectLast("Succeeded/Succeeded")
	w.advance(settings.TTL.Seconds())
	if step := w.decide(); !step.Delete {
		t.Errorf("kept until %s", step.RecheckAt)
	}
}

func TestARollbackOutlivesAnOldSourceThatComesIntoScope(t *testing.T) {
	w := newFixture(t)
	cfg := sourceref.Source{Kind: v1alpha1.ConfigMap, Name: "cfg"}
	w.references = append(w.references, sourceref.Reference{Source: cfg, Readers: []sourceref.Reader{{Container: "app"}}})
	w.restartSlowly()
	w.undo()
	w.decide()
	w.facts.Rollout = rollout.State{Complete: true}
	w.advance(600)
	w.facts.Changes[cfg] = at(-3600) // The dependencySelector was widened.
	w.decide()
	w.advance(60)
	w.facts.Changes[cfg] = w.now
	w.advance(1)
	w.kick()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolledBack", "Failed/RolledBack", "Executing/Stamping")
}

// Long after the rollback the Secret is replaced as it was: kubectl replace --force deletes it first.
func TestARollbackOutlivesASourceThatIsGoneForAMoment(t *testing.T) {
	w := newFixture(t)
	w.restartSlowly()
	w.undo()
	w.decide()
	w.facts.Rollout = rollout.State{Complete: true}
	w.advance(2 * settings.TTL.Seconds())
	delete(w.facts.Changes, db)
	if step := w.decide(); step.Delete {
		t.Error("without the request the change is rolled out again as soon as the Secret is back")
	}
	w.facts.Changes[db] = at(60)
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolledBack", "Failed/RolledBack", "Failed/RolledBack")
}

func TestARollbackDuringAPauseIsOneToo(t *testing.T) {
	w := newFixture(t)
	w.restartSlowly()
	w.facts.Rollout.Paused = true
	w.decide()
	w.advance(45)
	w.undo()
	w.facts.Rollout = rollout.State{Complete: true} // The template was edited back, and the Deployment resumed.
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Executing/Paused", "Failed/RolledBack")
}

func TestANewTemplateDuringARestartIsNoRollback(t *testing.T) {
	w := newFixture(t)
	w.restartSlowly()
	w.facts.Stamp = ""
	w.revision = rollout.Revision{}
	w.facts.Rollout = rollout.State{Message: "the Deployment controller has not seen the present spec yet"}
	w.decide()
	w.advance(1)
	w.revision = rollout.Revision{Name: "web-3", CreatedAt: w.now.Truncate(time.Second)}
	w.facts.Rollout = rollout.State{Message: "0 of 1 replicas are updated"}
	w.decide()
	w.advance(30)
	w.complete()
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Executing/RollingOut", "WaitingForRollout/RolloutInProgress",
		"NoLongerRequired/AlreadyFresh")
}

// A paused Deployment makes no ReplicaSet of a new template before it is resumed.
func TestANewTemplateOfAPausedDeploymentDoesNotReplaceARestart(t *testing.T) {
	w := newFixture(t)
	w.restartSlowly()
	w.facts.Rollout.Paused = true
	w.decide()
	w.advance(45)
	w.facts.Stamp = ""
	w.revision = rollout.Revision{}
	w.facts.Rollout = rollout.State{Paused: true, Message: "0 of 1 replicas are updated"}
	w.decide()
	if requeststatus.Restarting(&w.status) {
		t.Error("it counts against the limits until somebody resumes the Deployment")
	}
	w.expect("Executing/Stamping", "Executing/RollingOut", "Executing/Paused", "WaitingForRollout/Paused")
}

func TestANewTemplateAboveAPartitionIsNoRollback(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.facts.Rollout.Partitioned = true
	w.decide()
	w.advance(45)
	w.facts.Stamp = ""
	w.revision = rollout.Revision{Name: "web-3", CreatedAt: w.now.Truncate(time.Second)}
	w.advance(1)
	w.decide() // The Pods below the partition run on as they are.
	w.expect("Executing/Stamping", "Executing/RollingOut", "WaitingForRollout/RolloutInProgress")
}

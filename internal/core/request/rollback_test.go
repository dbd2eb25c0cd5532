package request_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// restartSlowly begins a restart that is still rolling out when a user checks it.
func (f *fixture) restartSlowly() {
	f.t.Helper()
	f.kick()
	f.decide()
	f.advance(45)
}

// undo is kubectl rollout undo.
func (f *fixture) undo() {
	f.facts.Stamp = ""
	f.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
	f.startPods(1)
}

// The new Pods fail, and somebody runs kubectl rollout undo.
func TestARestartThatIsRolledBackIsNotRepeated(t *testing.T) {
	f := newFixture(t)
	f.restartSlowly()
	f.undo()
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolledBack")

	f.facts.Rollout = rollout.State{Complete: true}
	for range 3 {
		f.advance(2 * settings.TTL.Seconds())
		if step := f.decide(); step.Delete || step.Stamp != "" {
			t.Fatalf("deleted %t, stamp %q: without the request the change would be rolled out again", step.Delete, step.Stamp)
		}
	}
	f.facts.Changes[db] = f.now
	f.advance(1)
	f.kick() // The fixed content.
	f.decide()
	f.advance(60)
	f.complete()
	f.decide()
	if got := f.steps[len(f.steps)-1]; got != "Succeeded/Succeeded" {
		t.Errorf("the next change ends in %s", got)
	}
}

func TestAFailureIsKeptUntilItRecovers(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.decide()
	f.facts.Rollout = rollout.State{Failed: true, Message: "0 of 1 replicas are available"}
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutFailed")
	f.advance(2 * settings.TTL.Seconds())
	if step := f.decide(); step.Delete {
		t.Error("deleted while new Pods still fail")
	}
	f.complete() // Somebody has fixed the workload.
	f.facts.Rollout.Replicas = 1
	f.facts.Rollout.Available = true
	f.decide()
	f.expectLast("Succeeded/Succeeded")
	f.advance(settings.TTL.Seconds())
	if step := f.decide(); !step.Delete {
		t.Errorf("kept until %s", step.RecheckAt)
	}
}

func TestARollbackOutlivesAnOldSourceThatComesIntoScope(t *testing.T) {
	f := newFixture(t)
	cfg := sourceref.Source{Kind: v1alpha1.ConfigMap, Name: "cfg"}
	f.references = append(f.references, sourceref.Reference{Source: cfg, Readers: []sourceref.Reader{{Container: "app"}}})
	f.restartSlowly()
	f.undo()
	f.decide()
	f.facts.Rollout = rollout.State{Complete: true}
	f.advance(600)
	f.facts.Changes[cfg] = at(-3600) // The dependencySelector was widened.
	f.decide()
	f.advance(60)
	f.facts.Changes[cfg] = f.now
	f.advance(1)
	f.kick()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolledBack", "Failed/RolledBack", "Executing/Stamping")
}

// Long after the rollback the Secret is replaced as it was: kubectl replace --force deletes it first.
func TestARollbackOutlivesASourceThatIsGoneForAMoment(t *testing.T) {
	f := newFixture(t)
	f.restartSlowly()
	f.undo()
	f.decide()
	f.facts.Rollout = rollout.State{Complete: true}
	f.advance(2 * settings.TTL.Seconds())
	delete(f.facts.Changes, db)
	if step := f.decide(); step.Delete {
		t.Error("without the request the change is rolled out again as soon as the Secret is back")
	}
	f.facts.Changes[db] = at(60)
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolledBack", "Failed/RolledBack", "Failed/RolledBack")
}

func TestARollbackDuringAPauseIsOneToo(t *testing.T) {
	f := newFixture(t)
	f.restartSlowly()
	f.facts.Rollout.Paused = true
	f.decide()
	f.advance(45)
	f.undo()
	f.facts.Rollout = rollout.State{Complete: true} // The template was edited back, and the Deployment resumed.
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Executing/Paused", "Failed/RolledBack")
}

func TestANewTemplateDuringARestartIsNoRollback(t *testing.T) {
	f := newFixture(t)
	f.restartSlowly()
	f.facts.Stamp = ""
	f.revision = rollout.Revision{}
	f.facts.Rollout = rollout.State{Message: "the Deployment controller has not seen the present spec yet"}
	f.decide()
	f.advance(1)
	f.revision = rollout.Revision{Name: "web-3", CreatedAt: f.now.Truncate(time.Second)}
	f.facts.Rollout = rollout.State{Message: "0 of 1 replicas are updated"}
	f.decide()
	f.advance(30)
	f.complete()
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Executing/RollingOut", "WaitingForRollout/RolloutInProgress",
		"NoLongerRequired/AlreadyFresh")
}

// A paused Deployment makes no ReplicaSet of a new template before it is resumed.
func TestANewTemplateOfAPausedDeploymentDoesNotReplaceARestart(t *testing.T) {
	f := newFixture(t)
	f.restartSlowly()
	f.facts.Rollout.Paused = true
	f.decide()
	f.advance(45)
	f.facts.Stamp = ""
	f.revision = rollout.Revision{}
	f.facts.Rollout = rollout.State{Paused: true, Message: "0 of 1 replicas are updated"}
	f.decide()
	if requeststatus.Restarting(&f.status) {
		t.Error("it counts against the limits until somebody resumes the Deployment")
	}
	f.expect("Executing/Stamping", "Executing/RollingOut", "Executing/Paused", "WaitingForRollout/Paused")
}

func TestANewTemplateAboveAPartitionIsNoRollback(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.facts.Rollout.Partitioned = true
	f.decide()
	f.advance(45)
	f.facts.Stamp = ""
	f.revision = rollout.Revision{Name: "web-3", CreatedAt: f.now.Truncate(time.Second)}
	f.advance(1)
	f.decide() // The Pods below the partition run on as they are.
	f.expect("Executing/Stamping", "Executing/RollingOut", "WaitingForRollout/RolloutInProgress")
}

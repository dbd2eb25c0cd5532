package request_test

import (
	"testing"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestOnDeleteIsStampedOnceAndEndsWithTheLastOldPod(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	f.kick()
	f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	f.decide()
	f.advance(300)
	f.facts.Changes = freshness.Changes{db: f.now}
	f.decide()
	f.advance(10)
	f.startPods(f.now.Sub(noon).Seconds())
	f.decide()
	f.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Executing/AwaitingManualReplacement", "Succeeded/Succeeded")
}

func TestManualReplacementIsAwaitedWithoutAPolicy(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	f.kick()
	f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	f.decide()
	// the policy is deleted
	f.facts.Policy = policy.Effective{}
	f.facts.Changes = nil
	f.advance(10)
	f.decide()
	f.startPods(f.now.Sub(noon).Seconds())
	f.decide()
	f.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Executing/AwaitingManualReplacement", "Succeeded/Succeeded")
}

func TestALaggingReplicaDoesNotEndManualReplacement(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	f.kick()
	f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	f.facts.Changes = freshness.Changes{db: at(-3600)}
	f.decide()
	f.expect("Executing/Stamping", "Executing/AwaitingManualReplacement")
}

func TestTheDeadlineStartsWhenTheStrategyIsNoLongerOnDelete(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	f.kick()
	f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	f.decide()
	f.advance(3600)
	f.facts.Rollout = rollout.State{Message: "0 of 1"} // the strategy is RollingUpdate now
	f.facts.Changes = freshness.Changes{db: f.now}
	f.decide()
	f.expect("Executing/Stamping", "Executing/AwaitingManualReplacement", "Executing/RollingOut")
}

// No restart reaches Pods that a partition keeps on an older template.
func TestPodsBelowAPartitionAreNoReasonToRestartTheOthers(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout.Partitioned = true
	f.revision = rollout.Revision{Name: "web-2", CreatedAt: at(62)}
	f.advance(60)
	f.decide()
	f.expect("NoLongerRequired/AlreadyFresh")
}

// A canary above a partition came after the change, and is given up: the template goes back to that of the other Pods, which stay.
func TestPodsThatAPartitionHasKeptAreRestartedWhenTheirTemplateIsBack(t *testing.T) {
	for name, partial := range map[string]bool{"the partition stays": true, "the partition goes with the canary": false} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.facts.Rollout = rollout.State{Complete: true, Partitioned: true}
			f.revision = rollout.Revision{Name: "web-2", CreatedAt: at(62)}
			f.advance(60)
			f.decide()
			f.facts.Rollout = rollout.State{Complete: true, Partitioned: partial}
			f.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
			f.advance(60)
			f.kick()
			f.complete()
			f.decide()
			f.expect("NoLongerRequired/AlreadyFresh", "Executing/Stamping", "Succeeded/Succeeded")
		})
	}
}

// If a user rolls back KICK's restart above a partition, KICK does not repeat the restart.
func TestARolledBackRestartAboveAPartitionIsNotRepeated(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout = rollout.State{Complete: true, Partitioned: true}
	f.kick()
	f.facts.Rollout = rollout.State{Complete: true, Partitioned: true}
	f.advance(60)
	f.decide()
	f.facts.Stamp = ""
	f.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
	f.advance(60)
	f.decide()
	f.expect("Executing/Stamping", "Succeeded/Succeeded", "Succeeded/Succeeded")
}

func TestPodsThatAPartitionHasKeptNeedNoSecondStampUnderOnDelete(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout = rollout.State{Complete: true, Partitioned: true}
	f.kick()
	f.facts.Rollout = rollout.State{Complete: true, Partitioned: true}
	f.advance(60)
	f.decide()
	f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	f.advance(60)
	f.decide()
	f.startPods(f.now.Sub(noon).Seconds())
	f.decide()
	f.expect("Executing/Stamping", "Succeeded/Succeeded", "Executing/AwaitingManualReplacement", "Succeeded/Succeeded")
	if restarts := len(f.status.History); restarts != 1 {
		t.Errorf("the history has %d restarts", restarts)
	}
}

func TestOnDeleteIsBlockedWhileTheReplacementOfAPodIsRefused(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout = rollout.State{Complete: true, OnDelete: true}
	f.kick()
	f.facts.Rollout = rollout.State{OnDelete: true, Replicas: 2}
	for _, f.podsRefused = range []bool{true, false} {
		f.decide()
	}
	f.expect("Executing/Stamping", "Executing/RolloutBlocked", "Executing/AwaitingManualReplacement")
}

package history

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestARepeatedTransitionLeavesTheRecordOfAWorkloadWithoutReplicasAlone(t *testing.T) {
	apply := func(before *v1alpha1.KickRequestStatus) *v1alpha1.KickRequestStatus {
		removed := &assess.Assessment{Stamp: assess.Removed, RolloutDone: true}
		after := before.DeepCopy()
		Transition{Before: before, Assessment: removed}.Apply(after)
		return after
	}
	first := apply(&v1alpha1.KickRequestStatus{
		Phase: v1alpha1.PhaseWaitingForGate, CurrentRollout: &v1alpha1.Rollout{}, History: []v1alpha1.RestartRecord{{}},
	})
	if result := first.History[0].Result; result != v1alpha1.ReasonStampRemoved {
		t.Fatalf("the result is %q", result)
	}
	if diff := cmp.Diff(first.History, apply(first).History); diff != "" {
		t.Error(diff)
	}
}

// The gate tests for a restart loop on PastRestarts. A repeated step would test on the stored history, and has to find the same.
func TestPastRestartsAreWhatAFurtherRestartRecords(t *testing.T) {
	now := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	for name, before := range map[string]v1alpha1.KickRequestStatus{
		"a restart that was running": {CurrentRollout: &v1alpha1.Rollout{}, History: []v1alpha1.RestartRecord{{}}},
		"a restart that had failed": {
			CurrentRollout: &v1alpha1.Rollout{}, History: []v1alpha1.RestartRecord{{Result: v1alpha1.ReasonRolloutDeadlineExceeded}},
		},
		"a restart that is only drafted": {CurrentRollout: &v1alpha1.Rollout{Draft: &v1alpha1.RestartRecord{}}},
	} {
		t.Run(name, func(t *testing.T) {
			before.Phase = v1alpha1.PhaseWaitingForGate
			rolledOut := &assess.Assessment{Stamp: assess.OnTemplate, RolloutDone: true}
			transition := Transition{Before: &before, Assessment: rolledOut, Rollout: rollout.State{Replicas: 1}, Restarts: true, Now: now}
			past := transition.PastRestarts()
			after := before.DeepCopy()
			transition.Apply(after)
			if len(past) != 1 || past[0].Result != v1alpha1.ReasonSucceeded {
				t.Fatalf("the past restarts are %+v", past)
			}
			if diff := cmp.Diff(after.History, past); diff != "" {
				t.Error(diff)
			}
		})
	}
}

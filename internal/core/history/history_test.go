package history

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
)

func TestARepeatedTransitionLeavesTheRecordOfAWorkloadWithoutReplicasAlone(t *testing.T) {
	apply := func(before *v1alpha1.KickRequestStatus) *v1alpha1.KickRequestStatus {
		removed := &assess.Assessment{State: assess.State{Stamp: assess.Removed, RolloutDone: true}}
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

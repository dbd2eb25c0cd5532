package stored_test

import (
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/stored"
)

func TestStageAndStalledFollowFromPhaseAndReason(t *testing.T) {
	for name, tc := range map[string]struct {
		phase   v1alpha1.Phase
		reason  string
		stage   stored.Stage
		stalled bool
	}{
		"no status":                   {"", "", stored.New, false},
		"a short wait":                {v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonQuietPeriod, stored.InQuietPeriod, false},
		"a long wait":                 {v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDisruptionBudget, stored.BlockedExternally, false},
		"a wait for a person":         {v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonMissingSource, stored.BlockedExternally, true},
		"a reason of another version": {v1alpha1.PhaseWaitingForGate, "Unheard", stored.BlockedByPolicy, false},
		"paused before the restart":   {v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonPaused, stored.AwaitingResume, false},
		"paused during the restart":   {v1alpha1.PhaseExecuting, v1alpha1.ReasonPaused, stored.PausedDuringRollout, false},
		"a refused restart":           {v1alpha1.PhaseExecuting, v1alpha1.ReasonRestartDenied, stored.RestartDenied, true},
	} {
		status := &v1alpha1.KickRequestStatus{Phase: tc.phase, Conditions: stored.Conditions(tc.phase, tc.reason)}
		stage, stalled := stored.StageOf(status), meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionStalled)
		if stage != tc.stage || stalled != tc.stalled {
			t.Errorf("%s: stage %d and stalled %t, want %d and %t", name, stage, stalled, tc.stage, tc.stalled)
		}
	}
}

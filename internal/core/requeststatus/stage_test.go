package requeststatus_test

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestStageAndStalledFollowFromPhaseAndReason(t *testing.T) {
	for name, tc := range map[string]struct {
		phase   v1alpha1.Phase
		reason  string
		stage   requeststatus.Stage
		stalled bool
	}{
		"no status":                   {"", "", requeststatus.New, false},
		"a short wait":                {v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonQuietPeriod, requeststatus.InQuietPeriod, false},
		"a long wait":                 {v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDisruptionBudget, requeststatus.BlockedExternally, false},
		"a wait for a user":           {v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonMissingSource, requeststatus.BlockedExternally, true},
		"a reason of another version": {v1alpha1.PhaseWaitingForGate, "Unheard", requeststatus.BlockedByPolicy, false},
		"paused before the restart":   {v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonPaused, requeststatus.AwaitingResume, false},
		"paused during the restart":   {v1alpha1.PhaseExecuting, v1alpha1.ReasonPaused, requeststatus.PausedDuringRollout, false},
		"a denied restart":            {v1alpha1.PhaseExecuting, v1alpha1.ReasonRestartDenied, requeststatus.RestartDenied, true},
	} {
		status := &v1alpha1.KickRequestStatus{Phase: tc.phase, Conditions: requeststatus.Conditions(tc.phase, tc.reason, 0)}
		stage := requeststatus.StageOf(status)
		stalled := meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionStalled)
		if stage != tc.stage || stalled != tc.stalled {
			t.Errorf("%s: stage %d and stalled %t, want %d and %t", name, stage, stalled, tc.stage, tc.stalled)
		}
	}
}

func TestOnlyALastingOutOfSyncIsStalled(t *testing.T) {
	for _, tc := range []struct {
		reason string
		waited time.Duration
		want   bool
	}{
		{v1alpha1.ReasonOutOfSync, requeststatus.StalledAfter - time.Second, false},
		{v1alpha1.ReasonOutOfSync, requeststatus.StalledAfter, true},
		{v1alpha1.ReasonOwnerSuspended, 24 * time.Hour, false},
	} {
		conditions := requeststatus.Conditions(v1alpha1.PhaseWaitingForApplicationSync, tc.reason, tc.waited)
		if got := meta.IsStatusConditionTrue(conditions, v1alpha1.ConditionStalled); got != tc.want {
			t.Errorf("%s after %s: stalled %t", tc.reason, tc.waited, got)
		}
	}
}

func TestAnOutageCountsUnlessTheLastRestartHasSucceeded(t *testing.T) {
	after := func(phase v1alpha1.Phase, result string) *v1alpha1.KickRequestStatus {
		return &v1alpha1.KickRequestStatus{Phase: phase, History: []v1alpha1.RestartRecord{{Result: result}}}
	}
	for name, tc := range map[string]struct {
		status             *v1alpha1.KickRequestStatus
		managed, unmanaged bool
	}{
		"no request":                  {nil, true, false},
		"no restart yet":              {&v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseNoLongerRequired}, true, false},
		"a restart after a success":   {after(v1alpha1.PhaseExecuting, v1alpha1.ReasonSucceeded), true, true},
		"a failure":                   {after(v1alpha1.PhaseFailed, v1alpha1.ReasonPodsCrashing), true, true},
		"a change after a failure":    {after(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonPodsCrashing), true, true},
		"a change after a success":    {after(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonSucceeded), false, false},
		"a success without a history": {&v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseSucceeded}, false, false},
	} {
		for managed, want := range map[bool]bool{true: tc.managed, false: tc.unmanaged} {
			if got := requeststatus.IsOutage(rollout.State{Replicas: 1}, managed, tc.status); got != want {
				t.Errorf("%s, managed: %t: got %t", name, managed, got)
			}
		}
		for _, state := range []rollout.State{{Replicas: 1, Available: true}, {}} {
			if requeststatus.IsOutage(state, true, tc.status) {
				t.Errorf("%s: %+v counts as down", name, state)
			}
		}
	}
}

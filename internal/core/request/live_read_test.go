package request_test

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
)

func TestNeedsLiveRead(t *testing.T) {
	const first, second = "2026-08-06T12:00:00.1Z", "2026-08-06T13:00:00.1Z"
	for name, tc := range map[string]struct {
		phase         v1alpha1.Phase
		last, current string
		want          bool
	}{
		"never restarted":                    {phase: v1alpha1.PhasePending},
		"never by KICK":                      {phase: v1alpha1.PhasePending, current: first},
		"restarted before":                   {phase: v1alpha1.PhaseSucceeded, last: first, current: first},
		"being restarted":                    {phase: v1alpha1.PhaseExecuting, last: first, current: first, want: true},
		"decided":                            {phase: v1alpha1.PhaseExecuting, last: second, current: first, want: true},
		"the stamp was removed":              {phase: v1alpha1.PhaseWaitingForRollout, last: first, want: true},
		"somebody else has restarted it":     {phase: v1alpha1.PhaseSucceeded, last: first, current: second, want: true},
		"no longer required before a stamp":  {phase: v1alpha1.PhaseNoLongerRequired, current: first},
		"failed, with the stamp still there": {phase: v1alpha1.PhaseFailed, last: first, current: first},
	} {
		t.Run(name, func(t *testing.T) {
			status := &v1alpha1.KickRequestStatus{Phase: tc.phase}
			if tc.last != "" {
				status.CurrentRollout = &v1alpha1.Rollout{Stamp: tc.last}
			}
			if got := assess.NeedsLiveRead(status, tc.current); got != tc.want {
				t.Errorf("needs a live read: %v, want %v", got, tc.want)
			}
		})
	}
}

package restart

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

func TestRestartForecast(t *testing.T) {
	now := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	nights := &v1alpha1.KickPolicy{Name: "nights"}
	nights.Spec.Schedule.Windows = []v1alpha1.Window{{Kind: v1alpha1.WindowAllow, Cron: "0 2 * * *", Duration: "1h"}}
	parsed, _ := policy.Parse(nights)
	restart := requestedRestart{policy: policy.Effective{Policies: []policy.Policy{parsed}}, request: &v1alpha1.KickRequest{Generation: 1}}
	restart.request.Spec.Manual = &v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(now)}
	own := &v1alpha1.Rollout{Covers: []v1alpha1.SourceChange{{Kind: v1alpha1.Manual, ChangedAt: metav1.NewMicroTime(now)}}}
	const then = "; then blocked for 14h: waiting for the schedule of policy nights, which opens at 2026-08-07T02:00:00Z"
	for _, tc := range []struct {
		phase       v1alpha1.Phase
		reason      string
		gate        *v1alpha1.Gate
		record      *v1alpha1.Rollout
		want        string
		overridable bool
	}{
		{v1alpha1.PhaseExecuting, v1alpha1.ReasonRollingOut, nil, own, "restarting now", false},
		{v1alpha1.PhaseExecuting, v1alpha1.ReasonRestartDenied, nil, own, "blocked: why", false},
		{v1alpha1.PhaseExecuting, v1alpha1.ReasonRollingOut, nil, &v1alpha1.Rollout{}, "delayed by a rollout: why" + then, true},
		{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonOutsideSchedule, &v1alpha1.Gate{RequeueAt: "2026-08-16T12:00:00Z", Overridable: true}, nil, "blocked for 10d: why", true},
		{v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonPolicySuspended, &v1alpha1.Gate{}, nil, "blocked: why", false},
		{v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOutOfSync, &v1alpha1.Gate{Overridable: true}, nil, "blocked: why", true},
		{v1alpha1.PhaseNoLongerRequired, v1alpha1.ReasonAlreadyFresh, nil, own, "already finished: why", false},
		{"", "", nil, nil, "KICK has not answered yet (if this lasts, run `kubectl kick doctor` to find the cause)" + then, true},
	} {
		request := &v1alpha1.KickRequest{}
		if tc.phase != "" {
			request.Status = v1alpha1.KickRequestStatus{
				ObservedGeneration: 1, Phase: tc.phase, Gate: tc.gate, CurrentRollout: tc.record,
				Conditions: []metav1.Condition{{Type: v1alpha1.ConditionReady, Reason: tc.reason, Message: "why"}},
			}
		}
		if got := restart.forecastFromStatus(request, now); got.text != tc.want || got.overridable != tc.overridable {
			t.Errorf("%s %s: %+v", tc.phase, tc.reason, got)
		}
	}
}

package requestview

import (
	"cmp"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

func TestOnlyARoutineStepLosesItsMessage(t *testing.T) {
	type status = v1alpha1.KickRequestStatus
	noon := metav1.NewMicroTime(time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC))
	soon := &v1alpha1.Gate{EndsAt: "2026-08-06T12:00:30Z"}
	late := &v1alpha1.Gate{EndsAt: "2026-08-06T12:06:00Z"}
	first := &v1alpha1.Rollout{}
	for name, tc := range map[string]struct {
		reason string
		status status
		waited time.Duration
		// want is empty for the whole status line.
		want string
	}{
		"a quiet period":      {reason: v1alpha1.ReasonQuietPeriod, status: status{Gate: soon}, want: "waiting for further changes (QuietPeriod)"},
		"a long quiet period": {reason: v1alpha1.ReasonQuietPeriod, status: status{Gate: late}},
		"an expiring certificate": {
			reason: v1alpha1.ReasonQuietPeriod, status: status{Gate: soon, Certificate: &v1alpha1.RunningCertificate{WarnedAt: &noon}},
		},
		"a minimum interval": {
			reason: v1alpha1.ReasonMinInterval, status: status{Gate: soon, CurrentRollout: first},
			want: "restarted recently, so waiting until 2026-08-06T12:00:30Z (MinInterval)",
		},
		"a source that keeps changing": {
			reason: v1alpha1.ReasonMinInterval, status: status{Gate: soon, CurrentRollout: &v1alpha1.Rollout{Streak: 2, StreakWriters: "cron"}},
		},
		"a closed window":       {reason: v1alpha1.ReasonOutsideSchedule, status: status{Gate: &v1alpha1.Gate{}, CurrentRollout: first}},
		"the annotation":        {reason: v1alpha1.ReasonStamping, status: status{CurrentRollout: first}, want: "restarting"},
		"a removed annotation":  {reason: v1alpha1.ReasonStamping, status: status{CurrentRollout: &v1alpha1.Rollout{Attempts: 1}}},
		"a write that stalls":   {reason: v1alpha1.ReasonStamping, status: status{CurrentRollout: first}, waited: requeststatus.StalledAfter},
		"a rollout":             {reason: v1alpha1.ReasonRollingOut, status: status{CurrentRollout: first}, want: "restarting"},
		"a slow rollout":        {reason: v1alpha1.ReasonRollingOut, status: status{CurrentRollout: first, Progress: &v1alpha1.Progress{}}},
		"Pods to delete":        {reason: v1alpha1.ReasonAwaitingManualReplacement, status: status{CurrentRollout: first}},
		"a newer KICK's reason": {reason: "Unheard", status: status{CurrentRollout: first}},
		"terminating Pods": {
			reason: v1alpha1.ReasonRollingOut, status: status{CurrentRollout: &v1alpha1.Rollout{ReplacedAt: &noon}},
			want: "waiting for the old Pods to shut down",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := &v1alpha1.KickRequest{Status: tc.status}
			r.Status.Phase = cmp.Or(requeststatus.WaitFor(tc.reason).Phase, v1alpha1.PhaseExecuting)
			r.Status.Conditions = requeststatus.Conditions(r.Status.Phase, tc.reason, tc.waited)
			r.Status.LatestObservedDependencyChange = &noon
			want := cmp.Or(tc.want, StatusLine(r))
			if got := StepLine(r); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

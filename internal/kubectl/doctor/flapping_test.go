package doctor_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

func TestDoctorReportsWritersOfFlappingSources(t *testing.T) {
	for name, tc := range map[string]struct {
		streak int32
		reason string
		endsIn time.Duration
		warned bool
	}{
		"a wait after the third change":  {2, v1alpha1.ReasonMinInterval, time.Minute, true},
		"a wait after the second change": {1, v1alpha1.ReasonMinInterval, time.Minute, false},
		"an interval that has expired":   {2, v1alpha1.ReasonMinInterval, -time.Second, false},
		"a wait for something else":      {2, v1alpha1.ReasonQuietPeriod, time.Minute, false},
		"no further change":              {streak: 2},
	} {
		h := healthy(t)
		request := named(&v1alpha1.KickRequest{}, "shop", "deployment-busy")
		now := h.input(t).Now()
		request.Status.CurrentRollout = &v1alpha1.Rollout{
			StartedAt: metav1.NewMicroTime(now.Add(-8 * time.Minute)), Streak: tc.streak, StreakWriters: "operator (secret/db)",
		}
		if tc.reason != "" {
			request.Status.Gate = &v1alpha1.Gate{Reason: tc.reason, EndsAt: now.Add(tc.endsIn).UTC().Format(time.RFC3339)}
		}
		h.objects = append(h.objects, request)
		warned := slices.ContainsFunc(doctor.Run(t.Context(), h.input(t)), func(f doctor.Result) bool {
			return f.Status == doctor.Warning && strings.Contains(f.Detail, "operator (secret/db)")
		})
		if warned != tc.warned {
			t.Errorf("%s: warned is %t", name, warned)
		}
	}
}

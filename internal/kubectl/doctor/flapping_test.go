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

func TestTheDoctorNamesWhoHasMadeAnIntervalGrow(t *testing.T) {
	for name, tc := range map[string]struct {
		age           time.Duration
		waits, warned bool
	}{
		"a recent restart":               {time.Minute, false, true},
		"an old restart":                 {time.Hour, false, false},
		"a long wait after that restart": {time.Hour, true, true},
	} {
		h := healthy(t)
		request, at := named(&v1alpha1.KickRequest{}, "shop", "deployment-busy"), metav1.NewMicroTime(h.input(t).Now().Add(-tc.age))
		request.Status.CurrentRollout = &v1alpha1.Rollout{StartedAt: at, Streak: 1, StreakWriters: "operator (Secret db)"}
		if tc.waits {
			request.Status.Waited = &v1alpha1.Wait{Since: at}
		}
		h.objects = append(h.objects, request)
		warned := slices.ContainsFunc(doctor.Examine(t.Context(), h.input(t)), func(f doctor.Finding) bool {
			return f.Status == doctor.Warning && strings.Contains(f.Detail, "operator (Secret db)")
		})
		if warned != tc.warned {
			t.Errorf("%s: warned is %t", name, warned)
		}
	}
}

package doctor_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

func TestDoctorNamesARestartThatOnlyAUserCanFinish(t *testing.T) {
	for reason, want := range map[string]bool{
		v1alpha1.ReasonAwaitingManualReplacement: true, v1alpha1.ReasonPaused: true, v1alpha1.ReasonRollingOut: false,
	} {
		h := healthy(t)
		request := named(&v1alpha1.KickRequest{}, "shop", "statefulset-vault")
		request.Spec.TargetRef = v1alpha1.TargetRef{Kind: v1alpha1.StatefulSet, Name: "vault"}
		request.Status.Phase = v1alpha1.PhaseExecuting
		request.Status.Conditions = requeststatus.Conditions(request.Status.Phase, reason, 0)
		h.objects = append(h.objects, request)
		results := doctor.Run(t.Context(), h.input(t))
		says := func(status doctor.Status, text string) bool {
			return slices.ContainsFunc(results, func(r doctor.Result) bool { return r.Status == status && strings.Contains(r.Detail, text) })
		}
		if says(doctor.Warning, "statefulset/vault") != want || says(doctor.OK, "needs your attention") == want || says(doctor.Problem, "") {
			t.Errorf("%s: %+v", reason, results)
		}
	}
}

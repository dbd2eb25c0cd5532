package doctor_test

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

func TestTheDoctorWarnsOfAGitOpsToolThatNoPolicyWaitsFor(t *testing.T) {
	for key, tool := range map[string]string{gitops.TrackingAnnotation: "Argo CD", gitops.HelmReleaseLabel: "Flux"} {
		h := healthy(t)
		for _, namespace := range []string{"managed", "free"} {
			w := named(&appsv1.Deployment{}, namespace, "web")
			w.Labels = map[string]string{key: "shop"}
			h.objects = append(h.objects, w)
		}
		h.objects = append(h.objects, named(&v1alpha1.KickPolicy{}, "managed", "all"), named(&appsv1.Deployment{}, "managed", "untracked"))
		warns := func(r doctor.Result) bool {
			return r.Status == doctor.Warning && strings.Contains(r.Detail, tool+" deploys deployment/web in namespace managed, so")
		}
		if results := doctor.Run(t.Context(), h.input(t)); !slices.ContainsFunc(results, warns) || doctor.HasProblem(results) {
			t.Errorf("%s: the results are %+v", tool, results)
		}

		waiting := named(&v1alpha1.KickPolicy{}, "managed", "waiting")
		waiting.Spec.GitOps.Provider = v1alpha1.ProviderAuto
		h.objects = append(h.objects, waiting)
		if slices.ContainsFunc(doctor.Run(t.Context(), h.input(t)), warns) {
			t.Errorf("%s: a warning although a second policy waits", tool)
		}
	}
}

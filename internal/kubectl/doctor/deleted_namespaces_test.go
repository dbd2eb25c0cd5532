package doctor_test

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

func TestTheAdviceForADeletedNamespaceNeverEmptiesTheList(t *testing.T) {
	for watched, fix := range map[string]string{"shop,gone,bank": "'watchNamespaces={shop,bank}'", "gone": "create the namespace"} {
		h := healthy(t)
		get[*appsv1.Deployment](h).Spec.Template.Spec.Containers[0].Args = []string{"--watch-namespaces=" + watched}
		results := doctor.Run(t.Context(), h.input(t))
		advises := func(r doctor.Result) bool {
			return r.Status == doctor.Problem && strings.Contains(r.Fix, fix) && !strings.Contains(r.Fix, "{}")
		}
		if !slices.ContainsFunc(results, advises) {
			t.Errorf("%s: %+v", watched, results)
		}
	}
}

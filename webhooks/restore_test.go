package webhooks

import (
	"errors"
	"testing"

	authorizationv1 "k8s.io/api/authorization/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestARestoredRequestPassesUncheckedOnlyIfItsWorkloadIsGone(t *testing.T) {
	for name, tc := range map[string]struct {
		edit    func(*v1alpha1.TargetRef)
		lookup  error
		allowed bool
	}{
		"an earlier workload":  {edit: func(r *v1alpha1.TargetRef) { r.UID = "u-0" }, allowed: true},
		"the current workload": {edit: func(*v1alpha1.TargetRef) {}},
		"another API version":  {edit: func(r *v1alpha1.TargetRef) { r.APIVersion = "argoproj.io/v1alpha1" }},
		"a lookup that fails":  {edit: func(*v1alpha1.TargetRef) {}, lookup: errors.New("no API server")},
	} {
		restored := manualRequest(func(r *v1alpha1.KickRequest) {
			r.Labels = map[string]string{restoredLabel: "monday"}
			r.Spec.Manual.RequestedBy = "bob"
			tc.edit(&r.Spec.TargetRef)
		})
		velero := requestHandler(t, func(authorizationv1.SubjectAccessReviewSpec) bool { return true }, tc.lookup)
		if got := velero.Handle(t.Context(), kickRequestWrite(t, nil, restored)); got.Allowed != tc.allowed {
			t.Errorf("%s: allowed %v, %v", name, got.Allowed, got.Result)
		}
	}
}

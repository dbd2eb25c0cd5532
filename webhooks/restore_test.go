package webhooks

import (
	"testing"

	authorizationv1 "k8s.io/api/authorization/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestARestoredRequestPassesUncheckedOnlyIfItsWorkloadIsAnEarlierOne(t *testing.T) {
	velero := requestHandler(t, func(authorizationv1.SubjectAccessReviewSpec) bool { return true }, nil)
	for uid, want := range map[types.UID]bool{"u-0": true, target.UID: false} {
		restored := manualRequest(func(r *v1alpha1.KickRequest) {
			r.Labels = map[string]string{restoredLabel: "monday"}
			r.Spec.TargetRef.UID = uid
			r.Spec.Manual.RequestedBy = "bob"
		})
		if got := velero.Handle(t.Context(), kickRequestWrite(t, nil, restored)); got.Allowed != want {
			t.Errorf("for the workload %s it is allowed: %v, %v", uid, got.Allowed, got.Result)
		}
	}
}

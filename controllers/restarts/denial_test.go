package restarts

import (
	"errors"
	"fmt"
	"net/http"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// denial is what the API server makes of the response of a webhook: code and reason are the webhook's.
func denial(code int32, reason metav1.StatusReason) error {
	return &apierrors.StatusError{ErrStatus: metav1.Status{
		Status: metav1.StatusFailure, Code: code, Reason: reason, Message: `admission webhook "other.example" denied the request: no team`,
	}}
}

func TestIsDenied(t *testing.T) {
	deployments := schema.GroupResource{Group: "apps", Resource: "deployments"}
	for name, tc := range map[string]struct {
		err  error
		want bool
	}{
		"a missing permission": {apierrors.NewForbidden(deployments, "web", errors.New("no")), true},
		"a webhook of somebody else that is unreachable": {
			apierrors.NewInternalError(errors.New(`failed calling webhook "other.example": connection refused`)), true,
		},
		// Webhooks made with controller-runtime respond like this when they cannot read an object that they need.
		"a webhook that denies because of an error of its own":     {denial(http.StatusInternalServerError, ""), true},
		"a webhook that denies because it does not find something": {denial(http.StatusNotFound, metav1.StatusReasonNotFound), true},
		"an admission policy that denies with a reason of its own": {
			&apierrors.StatusError{ErrStatus: metav1.Status{
				Code: http.StatusRequestEntityTooLarge, Reason: metav1.StatusReasonRequestEntityTooLarge,
				Message: "ValidatingAdmissionPolicy 'calm' with binding 'calm' denied request: not today",
			}}, true,
		},
		"another internal error": {apierrors.NewInternalError(errors.New("etcdserver: leader changed")), false},
		"a conflict":             {apierrors.NewConflict(deployments, "web", errors.New("it has moved")), false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := isDenied(fmt.Errorf("stamp the workload: %w", tc.err)); got != tc.want {
				t.Errorf("denied: %t", got)
			}
		})
	}
}

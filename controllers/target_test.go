package controllers

import (
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Earlier versions of the webhook admitted such requests unchecked, if they had the label of a restore.
func TestARequestWithTheRightUIDAndAnotherTargetIsDiscarded(t *testing.T) {
	for name, edit := range map[string]func(*v1alpha1.TargetRef){
		"another API version": func(r *v1alpha1.TargetRef) { r.APIVersion = "argoproj.io/v1alpha1" },
		"another name":        func(r *v1alpha1.TargetRef) { r.Name = "a-long-name-with-the-same-request" },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, 0, "web")
			stored := get(f, "deployment-web", &v1alpha1.KickRequest{})
			edit(&stored.Spec.TargetRef)
			stored.Spec.Manual = &v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(f.clock.Now()), RequestedBy: "olga"}
			f.must(f.client.Update(t.Context(), stored))

			f.must(f.try("web"))
			err := f.client.Get(t.Context(), client.ObjectKeyFromObject(stored), &v1alpha1.KickRequest{})
			if restarted := f.stamped("web"); len(restarted) > 0 || !apierrors.IsNotFound(err) {
				t.Errorf("restarted %v, and reading the request gives %v", restarted, err)
			}
		})
	}
}

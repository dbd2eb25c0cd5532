package doctor_test

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
	"github.com/kick-dev/kick/internal/testing/golden"
)

func TestDoctorReportsFailingNotifications(t *testing.T) {
	h := healthy(t)
	manager := &get[*appsv1.Deployment](h).Spec.Template.Spec.Containers[0]
	manager.Args = append(manager.Args, "--watch-namespaces=shop")
	add := func(name string, ready, stalled metav1.ConditionStatus, reason, message string) *v1alpha1.KickNotification {
		n := named(&v1alpha1.KickNotification{}, "shop", name)
		n.Status.Conditions = []metav1.Condition{
			{Type: v1alpha1.ConditionReady, Status: ready, Reason: reason, Message: message},
			{Type: v1alpha1.ConditionStalled, Status: stalled},
		}
		h.objects = append(h.objects, n)
		return n
	}
	add("working", "True", "False", v1alpha1.ReasonSucceeded, "")
	add("edited", "True", "False", v1alpha1.ReasonSucceeded, "").Generation = 2
	add("elsewhere", "True", "False", v1alpha1.ReasonSucceeded, "").Namespace = "blog"
	add("failing", "False", "False", v1alpha1.ReasonDeliveryFailing, "the receiver answers with status 500")
	add("stalled", "False", "True", v1alpha1.ReasonSecretMissing, "the Secret hook does not exist")
	h.objects = append(h.objects, named(&v1alpha1.KickNotification{}, "shop", "new"))

	results := slices.DeleteFunc(doctor.Run(t.Context(), h.input(t)), func(f doctor.Result) bool { return f.Check != "Notifications" })
	var out strings.Builder
	if err := doctor.WriteText(&out, results); err != nil {
		t.Fatal(err)
	}
	golden.Compare(t, "notifications", out.String())
}

package doctor_test

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

func TestTheDoctorWarnsOfTheManifestsOfManagedWorkloads(t *testing.T) {
	h := healthy(t)
	h.objects = append(h.objects, named(&v1alpha1.KickPolicy{}, "managed", "all"))
	for _, namespace := range []string{"managed", "free"} {
		w := named(&appsv1.Deployment{}, namespace, "web")
		w.Annotations = map[string]string{corev1.LastAppliedConfigAnnotation: `{"spec":{"template":{"metadata":{"annotations":null}}}}`}
		h.objects = append(h.objects, w)
	}
	found := slices.DeleteFunc(doctor.Run(t.Context(), h.input(t)), func(f doctor.Result) bool { return f.Check != "Manifests" })
	if len(found) != 1 || !strings.HasPrefix(found[0].Detail, "deployment/web in namespace managed: the manifest has an empty annotations:") {
		t.Errorf("the results are %+v", found)
	}
}

package facts

import (
	"cmp"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// The ReplicaSet of a new template may be created some time after the Deployment controller has observed the template. With the strategy
// Recreate, it is created when the old Pods are gone.
func TestALateRevisionIsReadAgainUntilItExists(t *testing.T) {
	selector := &metav1.LabelSelector{MatchLabels: map[string]string{"app": "web"}}
	web := &appsv1.Deployment{
		Namespace: "shop", Name: "web", UID: "1", Generation: 4,
		Spec:   appsv1.DeploymentSpec{Selector: selector, Template: running("app:2")},
		Status: appsv1.DeploymentStatus{ObservedGeneration: 4},
	}
	live := fake.NewClientBuilder().WithScheme(clientgoscheme.Scheme).Build()
	gatherer := &Gatherer{Resolver: &Resolver{Workloads: &workload.Client{Live: live}, OwnNamespace: "shop"}, Now: time.Now}
	var cache ReconcileCache
	target, _ := workload.Of(web)
	for _, step := range []struct{ image, want string }{{"app:1", ""}, {"app:2", "app-2"}, {"app:3", "app-2"}} {
		set := &appsv1.ReplicaSet{
			Namespace: "shop", Name: strings.ReplaceAll(step.image, ":", "-"), Labels: selector.MatchLabels,
			OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(web, appsv1.SchemeGroupVersion.WithKind("Deployment"))},
			Spec:            appsv1.ReplicaSetSpec{Template: running(step.image)},
		}
		if err := live.Create(t.Context(), set); err != nil {
			t.Fatal(err)
		}
		g := gatherer.Begin(target)
		g.ReconcileCache = cache
		if err := cmp.Or(g.readWorkload(t.Context()), g.ReadSnapshot(t.Context())); err != nil {
			t.Fatal(err)
		}
		if got := cmp.Or(g.Facts.Revision, &rollout.Revision{}).Name; got != step.want {
			t.Errorf("with the ReplicaSet of %s: revision %q, want %q", step.image, got, step.want)
		}
		cache = g.ReconcileCache
	}
}

func running(image string) corev1.PodTemplateSpec {
	return corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Image: image}}}}
}

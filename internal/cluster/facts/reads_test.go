package facts

import (
	"context"
	"errors"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/csi"
	"github.com/kick-dev/kick/internal/core/disruption"
)

type noMountStatuses struct{}

func (noMountStatuses) In(context.Context, string) (csi.Report, error) { return csi.Report{}, nil }

type noBudgets struct{}

func (noBudgets) In(context.Context, string) ([]disruption.Budget, error) { return nil, nil }

// A Pod without the SecretProviderClass among its sources would look up to date, and KICK would cancel a delayed restart.
func TestRefreshedFactsKeepTheClassesThatThePodsMount(t *testing.T) {
	template := running("app")
	vault := &corev1.CSIVolumeSource{VolumeAttributes: map[string]string{"secretProviderClass": "vault"}}
	template.Spec.Volumes = []corev1.Volume{{Name: "secrets", CSI: vault}}
	template.Spec.Containers[0].VolumeMounts = []corev1.VolumeMount{{Name: "secrets"}}
	named := metav1.ObjectMeta{Namespace: "shop", Name: "web", UID: "1", Labels: map[string]string{"app": "web"}}
	web := &appsv1.StatefulSet{
		ObjectMeta: named,
		Spec:       appsv1.StatefulSetSpec{Selector: &metav1.LabelSelector{MatchLabels: named.Labels}, Template: template},
	}
	pod := &corev1.Pod{ObjectMeta: named, Spec: template.Spec}
	pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(web, appsv1.SchemeGroupVersion.WithKind("StatefulSet"))}
	followsCSI := &v1alpha1.KickPolicy{ObjectMeta: named}
	followsCSI.Spec.Discovery.SecretsStoreCSI = v1alpha1.SourcesFollow

	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	cluster := fake.NewClientBuilder().WithScheme(scheme).WithObjects(pod, followsCSI).Build()
	resolver := &Resolver{Cache: cluster, Namespaces: cluster, Workloads: &workload.Client{Live: cluster}, Budgets: noBudgets{}}
	gatherer := &Gatherer{Resolver: resolver, Mounts: noMountStatuses{}, Now: time.Now}
	target, _ := workload.Of(web)
	g := gatherer.Begin(target)
	kickRequest := &v1alpha1.KickRequest{}
	if err := g.Gather(t.Context(), kickRequest); err != nil {
		t.Fatal(err)
	}

	refreshed, err := g.RefreshedFacts(t.Context(), kickRequest)
	if err != nil {
		t.Fatal(err)
	}
	if got := refreshed.Pods[0].SourceRefs; len(got) != 1 || got[0].Source != csi.Source("vault") {
		t.Errorf("the Pod has the sources %v, and had %v", got, g.Facts.Pods[0].SourceRefs)
	}
}

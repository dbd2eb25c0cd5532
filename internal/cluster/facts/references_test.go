package facts_test

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// policyWithRenamedAnnotations honours a Reloader whose list of Secrets is example.com/secrets.
func policyWithRenamedAnnotations() *v1alpha1.KickPolicy {
	p := &v1alpha1.KickPolicy{Namespace: "shop", Name: "renaming"}
	p.Spec.Discovery.Honor = []v1alpha1.Tool{v1alpha1.Reloader}
	p.Spec.Discovery.Reloader = &v1alpha1.ReloaderSettings{
		Annotations: map[string]v1alpha1.AnnotationName{"secret.reloader.stakater.com/reload": "example.com/secrets"},
	}
	return p
}

func TestARenamedListOnAFlaggerTargetCountsForItsPrimary(t *testing.T) {
	scheme := runtime.NewScheme()
	builder := runtime.NewSchemeBuilder(appsv1.AddToScheme, corev1.AddToScheme, v1alpha1.AddToScheme, workload.AddToScheme)
	if err := builder.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	target := &appsv1.Deployment{
		Namespace: "shop", Name: "web", Annotations: map[string]string{"example.com/secrets": "licence, db"}}
	primary := &appsv1.Deployment{
		Namespace: "shop", Name: "web-primary", Labels: map[string]string{"app": "web-primary"},
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "flagger.app/v1beta1", Kind: "Canary", Name: "web", Controller: new(true)}}}
	copied := corev1.EnvFromSource{SecretRef: &corev1.SecretEnvSource{Name: "db-primary"}}
	primary.Spec.Template.Spec.Containers = []corev1.Container{{EnvFrom: []corev1.EnvFromSource{copied}}}
	selecting := policyWithRenamedAnnotations()
	selecting.Spec.Discovery.WorkloadSelector.MatchLabels = primary.Labels
	c := fake.NewClientBuilder().WithScheme(scheme).WithObjects([]client.Object{target, primary, selecting}...).Build()
	resolver := &facts.Resolver{Cache: c, Workloads: &workload.Client{Live: c}}
	for name, want := range map[string]int{"licence": 1, "db": 0, "other": 0} { // Flagger copies db.
		key := source.Key{Namespace: "shop", Kind: v1alpha1.Secret, Name: name}
		if consumers, err := resolver.Consumers(t.Context(), key, &metav1.ObjectMeta{}); err != nil || len(consumers) != want {
			t.Errorf("Secret %s has %d consumers, want %d: %v", name, len(consumers), want, err)
		}
	}
}

func TestARenamedListOnAReferencedTemplateCountsForACachedRollout(t *testing.T) {
	rollout := &workload.Rollout{}
	set := &workload.ReplicaSet{}
	rollout.UID = "web"
	rollout.Spec.WorkloadRef.Name = "template"
	rollout.Status.CurrentPodHash = "1"
	set.OwnerReferences = []metav1.OwnerReference{{UID: "web", Controller: new(true)}}
	set.Labels = map[string]string{"rollouts-pod-template-hash": "1"}
	set.Spec.Replicas = new(int32(1))
	set.Spec.Template.Annotations = map[string]string{"example.com/secrets": "licence"}
	workload.SlimArgoRollout(rollout)
	workload.SlimReplicaSet(set)
	w, _ := workload.Of(rollout.WithCachedReplicaSets([]*workload.ReplicaSet{set}))
	p := policyWithRenamedAnnotations()
	p.Spec.Discovery.Kinds = []v1alpha1.WorkloadKind{v1alpha1.ArgoRollout}
	if !policy.EffectiveFor([]policy.Policy{facts.Parsed(p)}, w.ForPolicy()).NamesSource(sourceref.Source{Kind: v1alpha1.Secret, Name: "licence"}) {
		t.Error("the Secret does not count")
	}
}

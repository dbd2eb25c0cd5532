package workload_test

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	cachetesting "k8s.io/client-go/tools/cache/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func TestSlimKeepsTheFieldsThatKICKReads(t *testing.T) {
	name := corev1.LocalObjectReference{Name: "db"}
	full := &appsv1.Deployment{
		Name: "web", Namespace: "shop", UID: "u", Generation: 3, Labels: map[string]string{"app": "web"},
		ManagedFields: []metav1.ManagedFieldsEntry{{Manager: "kubectl"}},
		Annotations:   map[string]string{corev1.LastAppliedConfigAnnotation: "{}", "deployment.kubernetes.io/revision": "2"},
		Spec: appsv1.DeploymentSpec{Paused: true, Template: corev1.PodTemplateSpec{
			ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{
				v1alpha1.RestartedAtAnnotation: "now", "checksum/db": strings.Repeat("0f", 32), "example.com/json": `{"a": 1}`,
				"example.com/reload": "db, tls-.*", "example.com/reload-one": strings.Repeat("ab", 16),
			}},
			Spec: corev1.PodSpec{
				InitContainers: []corev1.Container{{Name: "init", EnvFrom: []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: name}}}}},
				Containers: []corev1.Container{{
					Name: "app", Image: "app:1", Command: []string{"run"},
					Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{"cpu": resource.MustParse("1")}},
					Env: []corev1.EnvVar{
						{Name: "PLAIN", Value: "a long value"},
						{Name: "KEY", ValueFrom: &corev1.EnvVarSource{ConfigMapKeyRef: &corev1.ConfigMapKeySelector{LocalObjectReference: name, Key: "k"}}},
						{Name: "POD", ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.name"}}},
					},
					VolumeMounts: []corev1.VolumeMount{{Name: "v", MountPath: "/v"}, {Name: "tmp", MountPath: "/tmp"}},
				}},
				Volumes: []corev1.Volume{
					{Name: "v", Secret: &corev1.SecretVolumeSource{SecretName: "tls"}},
					{Name: "tmp", EmptyDir: &corev1.EmptyDirVolumeSource{}},
				},
			},
		}},
	}
	before, _ := workload.Of(full.DeepCopy())
	after := cached(t, full)

	if diff := cmp.Diff(before.References(), after.References()); diff != "" || len(after.References()) != 3 {
		t.Errorf("references (-full +slim):\n%s", diff)
	}
	if after.Stamp() != "now" || !after.RolloutState().Paused || before.TargetRef() != after.TargetRef() || before.TemplateID() != after.TemplateID() {
		t.Error("stamp, rollout, target or template differ")
	}
	if diff := cmp.Diff(map[string]string{"deployment.kubernetes.io/revision": "2"}, after.Object().GetAnnotations()); diff != "" {
		t.Errorf("annotations (-want +got):\n%s", diff)
	}
	if after.PodSpec() != nil || after.Object().GetManagedFields() != nil || len(after.TemplateAnnotations()) != 3 {
		t.Errorf("not slim: %+v", after)
	}
}

// cached returns the workload as a cache holds it. An informer may transform an object twice.
func cached(t *testing.T, object any) *workload.Workload {
	t.Helper()
	for range 2 {
		var err error
		if object, err = workload.Slim(object); err != nil {
			t.Fatal(err)
		}
	}
	w, _ := workload.Of(object.(client.Object))
	return w
}

func templateWithSecretKey(secret, key string) corev1.PodTemplateSpec {
	from := &corev1.SecretKeySelector{Name: secret, Key: key}
	return corev1.PodTemplateSpec{
		Labels: map[string]string{"app": "web"},
		Spec: corev1.PodSpec{Containers: []corev1.Container{
			{Name: "app", Env: []corev1.EnvVar{{ValueFrom: &corev1.EnvVarSource{SecretKeyRef: from}}}},
		}},
	}
}

func consumer(namespace, name, secret string) *appsv1.Deployment {
	return &appsv1.Deployment{
		Namespace: strings.Clone(namespace), Name: name, Labels: map[string]string{"app": "web"},
		Spec: appsv1.DeploymentSpec{Template: templateWithSecretKey(secret, "password")},
	}
}

func TestCachedWorkloadsShareEqualValues(t *testing.T) {
	first := cached(t, consumer("shop", "web", "db"))
	second := cached(t, consumer("shop", "api", "db"))
	if reflect.ValueOf(first.Labels()).Pointer() != reflect.ValueOf(second.PodLabels()).Pointer() {
		t.Error("two copies of the labels")
	}
	if unsafe.StringData(first.Key.Namespace) != unsafe.StringData(second.Key.Namespace) {
		t.Error("two copies of the namespace")
	}
}

func TestACachedWorkloadKnowsWhoOwnsItsStamp(t *testing.T) {
	for manager, own := range map[string]bool{v1alpha1.FieldManager: true, "helm": false} {
		web := consumer("shop", "web", "db")
		web.Spec.Template.Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: "2026-08-06T12:00:00.5Z"}
		web.ManagedFields = []metav1.ManagedFieldsEntry{
			{Manager: manager, FieldsV1: metav1.NewFieldsV1(`{"f:` + v1alpha1.RestartedAtAnnotation + `":{}}`)},
		}
		if got := cached(t, web).HasOwnStamp(); got != own {
			t.Errorf("written by %s: HasOwnStamp is %v", manager, got)
		}
	}
}

func TestACachedArgoRolloutConsumesTheSourcesOfItsActiveReplicaSets(t *testing.T) {
	web := &workload.Rollout{}
	web.UID = "web"
	web.Spec.Template.PodTemplateSpec = templateWithSecretKey("next", "password")
	workload.SlimArgoRollout(web)
	var sets []*workload.ReplicaSet
	for key, replicas := range map[string]int32{"stable": 2, "canary": 1, "retired": 0} {
		set := &workload.ReplicaSet{}
		set.Name = key
		set.OwnerReferences = []metav1.OwnerReference{{UID: "web", Controller: new(true)}}
		set.Spec.Replicas = &replicas
		set.Spec.Template = templateWithSecretKey("db", key)
		workload.SlimReplicaSet(set)
		sets = append(sets, set)
	}
	w, _ := workload.Of(web.WithCachedReplicaSets(sets))
	if got := w.References(); len(got) != 1 || !slices.Equal(got[0].Keys, []string{"canary", "stable"}) {
		t.Errorf("references %+v, want the keys canary and stable of one Secret", got)
	}
	w, _ = workload.Of(web.WithCachedReplicaSets(nil))
	if w.References()[0].Name != "next" {
		t.Errorf("without ReplicaSets: references %+v, want those of its own template", w.References())
	}
}

func TestTheDeclarationsOfAWorkloadAndOfItsPodTemplateCountTogether(t *testing.T) {
	names := func(w *workload.Workload) (found []string) {
		for _, reference := range w.References() {
			found = append(found, reference.Name)
		}
		return found
	}
	web := consumer("shop", "web", "db")
	web.Annotations = map[string]string{sourceref.ExtraSources: "secret/own"}
	web.Spec.Template.Annotations = map[string]string{sourceref.ExtraSources: "secret/pod"}
	if got := names(cached(t, web.DeepCopy())); !slices.Equal(got, []string{"db", "own", "pod"}) {
		t.Errorf("a Deployment has the sources %q", got)
	}
	rollout := &workload.Rollout{}
	set := &workload.ReplicaSet{}
	rollout.UID = "web"
	set.OwnerReferences = []metav1.OwnerReference{{UID: "web", Controller: new(true)}}
	set.Spec.Replicas = new(int32(1))
	set.Spec.Template = web.Spec.Template
	workload.SlimArgoRollout(rollout)
	workload.SlimReplicaSet(set)
	if w, _ := workload.Of(rollout.WithCachedReplicaSets([]*workload.ReplicaSet{set})); !slices.Equal(names(w), []string{"db", "pod"}) {
		t.Errorf("a Rollout whose running ReplicaSet has the template has the sources %q", names(w))
	}
}

func TestTheCacheReadsTheInformersOfAllNamespaces(t *testing.T) {
	cache := &workload.Cache{}
	for _, objects := range [][]runtime.Object{
		{consumer("shop", "web", "db"), consumer("shop", "api", "tls")}, {consumer("lab", "web", "db")},
	} {
		lists := cachetesting.NewFakeControllerSource()
		for _, object := range objects {
			lists.Add(object)
		}
		informer := cache.WrapNewInformer(nil)(lists, &appsv1.Deployment{}, 0, nil)
		if err := informer.SetTransform(workload.Slim); err != nil {
			t.Fatal(err)
		}
		go informer.RunWithContext(t.Context())
	}
	for _, tc := range []struct {
		namespace, term string
		want            int
	}{{"", "", 3}, {"shop", "", 2}, {"shop", "Secret/db", 1}, {"lab", "Secret/tls", 0}} {
		if got, err := cache.List(t.Context(), tc.namespace, tc.term); err != nil || len(got) != tc.want {
			t.Errorf("%+v: %d workloads, error %v", tc, len(got), err)
		}
	}
	for kind, want := range map[v1alpha1.WorkloadKind]bool{v1alpha1.Deployment: true, v1alpha1.DaemonSet: false} {
		if got, err := cache.Get(t.Context(), workload.Key{Namespace: "lab", Kind: kind, Name: "web"}); err != nil || (got != nil) != want {
			t.Errorf("%s: got %v, error %v", kind, got, err)
		}
	}
}

func TestCacheReadsWaitForTheInitialSync(t *testing.T) {
	cache := &workload.Cache{}
	cache.WrapNewInformer(nil)(cachetesting.NewFakeControllerSource(), &appsv1.Deployment{}, 0, nil)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := cache.Get(ctx, workload.Key{Namespace: "shop", Kind: v1alpha1.Deployment, Name: "web"}); err == nil {
		t.Error("Get takes the workload for missing")
	}
	if _, err := cache.List(ctx, "shop", ""); err == nil {
		t.Error("List takes the namespace for empty")
	}
}

func TestOfKnowsTheThreeKinds(t *testing.T) {
	for _, object := range workload.Objects() {
		if _, ok := workload.Of(object); !ok {
			t.Errorf("%T is not known", object)
		}
	}
	if _, ok := workload.Of(&corev1.Pod{}); ok {
		t.Error("a Pod is taken for a workload")
	}
}

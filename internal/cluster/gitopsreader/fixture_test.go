package gitopsreader

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilwait "k8s.io/apimachinery/pkg/util/wait"
	discoveryfake "k8s.io/client-go/discovery/fake"
	dynamicfake "k8s.io/client-go/dynamic/fake"
	clienttesting "k8s.io/client-go/testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gitops"
)

// testTimeout is the timeout of a failing test.
const testTimeout = 20 * time.Second

// fixture is a Reader on a fake API server. It records the callbacks.
type fixture struct {
	*Reader
	t                   *testing.T
	client              *dynamicfake.FakeDynamicClient
	served              *clienttesting.Fake
	wanted              []v1alpha1.GitOpsProvider
	mu                  sync.Mutex
	notified            []string
	availabilityChanges int
	forbidden           map[string]bool
	// added is what the last call of OnChange reported.
	added atomic.Bool
}

func newFixture(t *testing.T, options Options, objects ...*unstructured.Unstructured) *fixture {
	lists := map[schema.GroupVersionResource]string{}
	for _, k := range kinds {
		lists[k.resource] = k.name + "List"
	}
	client := dynamicfake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), lists)
	for _, object := range objects {
		if err := client.Tracker().Create(kinds[object.GetKind()].resource, object, object.GetNamespace()); err != nil {
			t.Fatal(err)
		}
	}
	f := &fixture{t: t, client: client, served: &clienttesting.Fake{}, wanted: []v1alpha1.GitOpsProvider{v1alpha1.ProviderAuto}, forbidden: map[string]bool{}}
	client.PrependReactor("*", "*", func(action clienttesting.Action) (bool, runtime.Object, error) {
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.forbidden[action.GetResource().Resource] || f.forbidden["namespace "+action.GetNamespace()] {
			return true, nil, apierrors.NewForbidden(action.GetResource().GroupResource(), "", errors.New("no right"))
		}
		return false, nil, nil
	})
	f.Reader = newReader(client, &discoveryfake.FakeDiscovery{Fake: f.served}, options)
	f.WantedProviders = func(context.Context) ([]v1alpha1.GitOpsProvider, error) { return f.wanted, nil }
	f.OnChange = func(_ context.Context, keys []workload.Key, added bool) {
		f.added.Store(added)
		for _, key := range keys {
			f.record(key.String())
		}
	}
	f.OnChangeWithoutInventory = func(context.Context) { f.record("unlisted") }
	f.OnAvailabilityChange = func(context.Context) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.availabilityChanges++
	}
	return f
}

func (f *fixture) record(what string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.notified = append(f.notified, what)
}

// serve has the API server serve the kinds with these names alone.
func (f *fixture) serve(names ...string) {
	f.served.Lock()
	defer f.served.Unlock()
	versions := map[string]*metav1.APIResourceList{}
	for _, name := range names {
		version := kinds[name].resource.GroupVersion().String()
		if versions[version] == nil {
			versions[version] = &metav1.APIResourceList{GroupVersion: version}
		}
		versions[version].APIResources = append(versions[version].APIResources, metav1.APIResource{Name: kinds[name].resource.Resource})
	}
	f.served.Resources = nil
	for _, list := range versions {
		f.served.Resources = append(f.served.Resources, list)
	}
}

// discover runs one discovery.
func (f *fixture) discover() {
	f.t.Helper()
	if err := f.watcher.Discover(f.t.Context()); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) eventually(what string, condition func() bool) {
	f.t.Helper()
	err := utilwait.PollUntilContextTimeout(f.t.Context(), 5*time.Millisecond, testTimeout, true,
		func(context.Context) (bool, error) { return condition(), nil })
	if err != nil {
		f.t.Fatalf("never: %s", what)
	}
}

// expectPresence waits until a provider has the given presence.
func (f *fixture) expectPresence(provider v1alpha1.GitOpsProvider, presence gitops.Presence) {
	f.t.Helper()
	f.eventually("the presence is another", func() bool {
		f.discover()
		return f.watches.availability(provider).Presence == presence
	})
}

// expectNotified waits until exactly these workloads were notified since the last call, in any order.
func (f *fixture) expectNotified(want ...string) {
	f.t.Helper()
	slices.Sort(want)
	var got []string
	f.eventually("woken: "+strings.Join(want, " "), func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		got = slices.Clone(f.notified)
		slices.Sort(got)
		got = slices.Compact(got)
		return slices.Equal(got, want)
	})
	f.mu.Lock()
	defer f.mu.Unlock()
	f.notified = nil
}

func (f *fixture) update(object *unstructured.Unstructured) {
	f.t.Helper()
	if err := f.client.Tracker().Update(kinds[object.GetKind()].resource, object.DeepCopy(), object.GetNamespace()); err != nil {
		f.t.Fatal(err)
	}
}

func newApplication(namespace, name, project string, workloads ...string) *unstructured.Unstructured {
	var resources []any
	for _, w := range workloads {
		resources = append(resources, map[string]any{"group": "apps", "kind": "Deployment", "namespace": "shop", "name": w, "status": "Synced"})
	}
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "argoproj.io/v1alpha1", "kind": "Application",
		"metadata": map[string]any{"namespace": namespace, "name": name},
		"spec":     map[string]any{"project": project, "destination": map[string]any{"name": "in-cluster"}},
		"status": map[string]any{
			"controllerNamespace": "argocd", "resources": resources, "sync": map[string]any{"status": "Synced"},
		},
	}}
}

func newProject(name string) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "argoproj.io/v1alpha1", "kind": "AppProject",
		"metadata": map[string]any{"namespace": "argocd", "name": name}, "spec": map[string]any{},
	}}
}

func newSettings(text string) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "ConfigMap", "metadata": map[string]any{"namespace": "argocd", "name": "argocd-cm"},
		"data": map[string]any{"globalProjects": text},
	}}
}

func newHelmRelease(inventory any) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease",
		"metadata": map[string]any{"namespace": "flux-system", "name": "shop"},
		"status":   map[string]any{"inventory": inventory},
	}}
}

func newWorkload(t *testing.T, name string, annotations map[string]string) *workload.Workload {
	t.Helper()
	w, ok := workload.Of(&appsv1.Deployment{Namespace: "shop", Name: name, Annotations: annotations})
	if !ok {
		t.Fatal("no workload")
	}
	return w
}

package argocache_test

import (
	"context"
	"sync/atomic"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	discoveryfake "k8s.io/client-go/discovery/fake"
	dynamicfake "k8s.io/client-go/dynamic/fake"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/argocache"
	"github.com/kick-dev/kick/internal/cluster/dynamiccache"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/integration"
)

// A Deployment would otherwise restart ahead of a canary that is a Rollout.
func TestArgoRolloutsAreListedOnceAPolicySelectsTheKind(t *testing.T) {
	objects := dynamicfake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), map[schema.GroupVersionResource]string{
		integration.ArgoRollouts.Resource: "RolloutList", {Group: "apps", Version: "v1", Resource: "replicasets"}: "ReplicaSetList",
	}, &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout", "metadata": map[string]any{"namespace": "shop", "name": "web"},
	}})
	kinds := &discoveryfake.FakeDiscovery{Fake: &clienttesting.Fake{Resources: []*metav1.APIResourceList{
		{GroupVersion: "argoproj.io/v1alpha1", APIResources: []metav1.APIResource{{Name: "rollouts"}}},
		{GroupVersion: "apps/v1", APIResources: []metav1.APIResource{{Name: "replicasets"}}},
	}}}
	watcher := dynamiccache.NewWithClients(objects, kinds)
	cache := argocache.NewCache(watcher, nil)
	var asks atomic.Bool
	cache.Needed = func(context.Context, string) (bool, error) { return asks.Load(), nil }
	cache.OnChange = func(context.Context, client.Object, bool) {}
	cache.OnWorkloadRefChange = func(...workload.Key) {}
	cache.OnAvailabilityChange = func(context.Context) {}

	if found, err := cache.List(t.Context(), "shop"); len(found) > 0 || err != nil {
		t.Fatalf("without a policy: got %v, %v", found, err)
	}
	if err := watcher.Discover(t.Context()); err != nil || len(kinds.Actions())+len(objects.Actions()) > 0 {
		t.Fatalf("without a policy: asked for %v and %v, with the error %v", kinds.Actions(), objects.Actions(), err)
	}
	asks.Store(true)
	early, cancel := context.WithCancel(t.Context())
	cancel()
	if found, err := cache.List(early, "shop"); err == nil {
		t.Fatalf("before the first list: got %v and no error", found)
	}
	go func() { _ = watcher.Start(t.Context()) }()
	for {
		if found, err := cache.List(t.Context(), "shop"); err == nil {
			if len(found) != 1 {
				t.Errorf("got %v", found)
			}
			return
		}
	}
}

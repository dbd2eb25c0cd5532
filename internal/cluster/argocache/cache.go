// Package argocache caches the Rollouts of Argo Rollouts with their ReplicaSets. It watches nothing in a cluster without their CRD, and no
// ReplicaSets until a policy selects the kind.
package argocache

import (
	"cmp"
	"context"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/dynamiccache"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/integration"
)

// The indexes. Each value begins with the namespace.
const (
	byWorkloadRef = "lender"
	byOwner       = "owner"
)

// Cache implements workload.ArgoRolloutStore. Its functions have to be set before the watcher starts.
type Cache struct {
	// Needed reports whether a policy may select the kind in a namespace. The empty name stands for all namespaces.
	Needed func(ctx context.Context, namespace string) (bool, error)
	// OnChange is called when a Rollout or one of its ReplicaSets changes, provided that the ReplicaSets can be read.
	OnChange func(ctx context.Context, object client.Object, deleted bool)
	// OnWorkloadRefChange is called for a Deployment that a Rollout starts or stops referencing. OnAvailabilityChange is called whenever
	// the Availability changes.
	OnWorkloadRefChange  func(...workload.Key)
	OnAvailabilityChange func(context.Context)

	rollouts, replicaSets *dynamiccache.Watch
}

// NewCache adds the kinds to a watcher, for some namespaces; nil stands for all.
func NewCache(watcher *dynamiccache.Watcher, namespaces []string) *Cache {
	c := &Cache{}
	c.rollouts = watcher.Add(dynamiccache.Kind{
		Resource: integration.ArgoRollouts.Resource, Namespaces: namespaces, Transform: decodeAndSlim(workload.SlimArgoRollout),
		Indexes: map[string]func(any) []string{byWorkloadRef: workloadRefOf}, Wanted: c.neededAnywhere, OnChange: c.rolloutChanged,
		OnAvailabilityChange: func(ctx context.Context) {
			watcher.TriggerDiscovery() // The ReplicaSets may be needed now.
			c.availabilityChanged(ctx)
		},
	})
	c.replicaSets = watcher.Add(dynamiccache.Kind{
		Resource: appsv1.SchemeGroupVersion.WithResource("replicasets"), Namespaces: namespaces, LabelSelector: argo.HashLabel,
		Transform: decodeAndSlim(workload.SlimReplicaSet), Indexes: map[string]func(any) []string{byOwner: ownerOf},
		OnChange: c.replicaSetChanged, OnAvailabilityChange: c.availabilityChanged,
		Wanted: func(ctx context.Context) (bool, error) {
			needed, err := c.neededAnywhere(ctx)
			return needed && c.rollouts.Availability().State == dynamiccache.Readable, err
		},
	})
	return c
}

// decodeAndSlim decodes and slims objects. The CRD has checked the types of the fields that are read.
func decodeAndSlim[T any](slim func(*T)) func(*unstructured.Unstructured) any {
	return func(read *unstructured.Unstructured) any {
		object := new(T)
		_ = runtime.DefaultUnstructuredConverter.FromUnstructured(read.Object, object)
		slim(object)
		return object
	}
}

func workloadRefOf(object any) []string {
	if r := object.(*workload.Rollout); r.ReferencedDeployment() != "" {
		return []string{r.Namespace + "/" + r.ReferencedDeployment()}
	}
	return nil
}

func ownerOf(object any) []string {
	set := object.(*workload.ReplicaSet)
	if owner := metav1.GetControllerOfNoCopy(set); owner != nil && owner.Kind == string(v1alpha1.ArgoRollout) {
		return []string{set.Namespace + "/" + owner.Name}
	}
	return nil
}

func (c *Cache) neededAnywhere(ctx context.Context) (bool, error) {
	return c.Needed(ctx, metav1.NamespaceAll)
}

// Availability says whether KICK can manage Rollouts in a namespace. It waits for the first lists.
func (c *Cache) Availability(ctx context.Context, namespace string) dynamiccache.Availability {
	if found := c.rollouts.WaitForSync(ctx, namespace); found.State != dynamiccache.Readable {
		return found
	}
	return c.replicaSets.WaitForSync(ctx, namespace)
}

// readable reports whether Rollouts can be read, and fails while a list is in progress. Continuing without the Rollouts could skip a canary
// that is a Rollout.
func (c *Cache) readable(ctx context.Context, namespace string) (bool, error) {
	found := c.Availability(ctx, namespace)
	if found.State == dynamiccache.Pending {
		return false, dynamiccache.PendingError(found.Message)
	}
	return found.State == dynamiccache.Readable, nil
}

// Get implements workload.ArgoRolloutStore.
func (c *Cache) Get(ctx context.Context, key workload.Key) (*workload.Rollout, error) {
	if readable, err := c.readable(ctx, key.Namespace); !readable {
		return nil, err
	}
	return c.withReplicaSets(c.rollouts.Get(key.Namespace, key.Name)), nil
}

// List implements workload.ArgoRolloutStore. The list is empty if no policy of the cluster has ever selected the kind.
func (c *Cache) List(ctx context.Context, namespace string) (rollouts []*workload.Rollout, err error) {
	if c.replicaSets.Availability(namespace).State != dynamiccache.Readable {
		if needed, err := c.Needed(ctx, namespace); !needed {
			return nil, err
		}
	}
	if readable, err := c.readable(ctx, namespace); !readable {
		return nil, err
	}
	for _, object := range c.rollouts.In(namespace) {
		rollouts = append(rollouts, c.withReplicaSets(object))
	}
	slices.SortFunc(rollouts, func(a, b *workload.Rollout) int { return cmp.Compare(a.Name, b.Name) })
	return rollouts, nil
}

// Referencing implements workload.ArgoRolloutStore. It repeats a discovery that is older than the Deployment, because the CRD may have been
// installed together with the Deployment.
func (c *Cache) Referencing(ctx context.Context, deployment *workload.Workload) (*workload.Rollout, error) {
	found := c.rollouts.WaitForSyncSince(ctx, deployment.Object().GetCreationTimestamp().Time, deployment.Key.Namespace)
	referencing := c.rollouts.ByIndex(byWorkloadRef, deployment.Key.Namespace+"/"+deployment.Key.Name)
	switch {
	case len(referencing) > 0:
		return c.withReplicaSets(slices.MinFunc(referencing, func(a, b any) int {
			return cmp.Compare(a.(*workload.Rollout).Name, b.(*workload.Rollout).Name)
		})), nil
	case found.State == dynamiccache.Pending:
		return nil, dynamiccache.PendingError(found.Message)
	case found.State == dynamiccache.Forbidden:
		return nil, workload.ErrArgoRolloutsForbidden
	default:
		return nil, nil
	}
}

// withReplicaSets returns a cached Rollout with its ReplicaSets. It returns nil for nil.
func (c *Cache) withReplicaSets(object any) *workload.Rollout {
	r, found := object.(*workload.Rollout)
	if !found {
		return nil
	}
	var sets []*workload.ReplicaSet
	for _, set := range c.replicaSets.ByIndex(byOwner, r.Namespace+"/"+r.Name) {
		sets = append(sets, set.(*workload.ReplicaSet))
	}
	slices.SortFunc(sets, func(a, b *workload.ReplicaSet) int { return cmp.Compare(a.Name, b.Name) })
	return r.WithCachedReplicaSets(sets)
}

package argocache

import (
	"cmp"
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/dynamiccache"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

func (c *Cache) rolloutChanged(ctx context.Context, before, after any) {
	for _, object := range []any{before, after} {
		if r, found := object.(*workload.Rollout); found && r.ReferencedDeployment() != "" {
			c.OnWorkloadRefChange(workload.Key{Namespace: r.Namespace, Kind: v1alpha1.Deployment, Name: r.ReferencedDeployment()})
		}
	}
	c.notify(ctx, cmp.Or(after, before), after == nil)
}

func (c *Cache) replicaSetChanged(ctx context.Context, before, after any) {
	for _, object := range []any{before, after} {
		if set, found := object.(*workload.ReplicaSet); found && len(ownerOf(set)) > 0 {
			c.notify(ctx, c.rollouts.Get(set.Namespace, metav1.GetControllerOfNoCopy(set).Name), false)
		}
	}
}

// availabilityChanged replays the changes that were not reported while the ReplicaSets could not be read.
func (c *Cache) availabilityChanged(ctx context.Context) {
	c.Replay(ctx)
	c.OnAvailabilityChange(ctx)
}

// Replay calls OnChange for every Rollout, for a handler that is added late.
func (c *Cache) Replay(ctx context.Context) {
	for _, object := range c.rollouts.In(metav1.NamespaceAll) {
		c.notify(ctx, object, false)
	}
}

func (c *Cache) notify(ctx context.Context, object any, deleted bool) {
	if r := c.withReplicaSets(object); r != nil && c.replicaSets.Availability(r.Namespace).State == dynamiccache.Readable {
		c.OnChange(ctx, r, deleted)
	}
}

package controllers

import (
	"context"
	"sync"

	"github.com/kick-dev/kick/internal/cluster/watchhealth"
	"github.com/kick-dev/kick/internal/keylock"
)

// postponeUnlistedNamespaces keeps the controllers out of a namespace until the caches have its objects. They would otherwise miss a
// freeze or a canary, and delete the records of sources that still exist.
func (c *Controllers) postponeUnlistedNamespaces(watches *watchhealth.Tracker) {
	var locks keylock.Locks[string]
	var takenOver sync.Map
	ready := func(ctx context.Context, namespace string) (bool, error) {
		if !watches.StartedWithout(namespace) {
			return true, nil
		}
		if listed := watches.CheckListed(namespace) == nil; !listed {
			return false, nil
		}
		defer locks.Lock(namespace)()
		if _, done := takenOver.Load(namespace); done {
			return true, nil
		}
		if err := c.restarts.TakeOverNamespace(ctx, namespace); err != nil {
			return false, err
		}
		takenOver.Store(namespace, true)
		return true, nil
	}
	c.Changes = c.Changes.OnlyWhere(ready)
	c.Restarts = c.Restarts.OnlyWhere(ready)
	c.Policies = c.Policies.OnlyWhere(ready)
	c.Notifications = c.Notifications.OnlyWhere(ready)
}

package controllers

import (
	"context"
	"slices"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/rollouts"
	"github.com/kick-dev/kick/internal/core/feature"
)

// connectRollouts has the controllers follow Argo Rollouts as they follow the built-in kinds.
func (c *Controllers) connectRollouts(cache *rollouts.Cache) {
	feed := &queue.Feed{Replay: cache.Replay}
	cache.Changed, cache.Lent = feed.Tell, c.restarts.Wake
	cache.Turned = c.policies.Show(feature.ArgoRollouts, cache.Availability)
	cache.Wanted = func(ctx context.Context, namespace string) (bool, error) {
		stored, err := c.policies.Scopes.Stored(ctx, namespace)
		return slices.ContainsFunc(stored, func(p v1alpha1.Policy) bool {
			return slices.Contains(p.Terms().Discovery.Kinds, v1alpha1.ArgoRollout)
		}), err
	}
	c.Changes.Join(feed, &appsv1.Deployment{})
	c.Restarts.Join(feed, &appsv1.Deployment{})
	c.Policies.Join(feed, &appsv1.Deployment{})
}

package controllers

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"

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
		return c.policies.Ask(ctx, namespace, feature.ArgoRollouts)
	}
	c.Changes.Join(feed, &appsv1.Deployment{})
	c.Restarts.Join(feed, &appsv1.Deployment{})
	c.Policies.Join(feed, &appsv1.Deployment{})
}

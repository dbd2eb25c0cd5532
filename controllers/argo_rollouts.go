package controllers

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/argocache"
	"github.com/kick-dev/kick/internal/core/integration"
)

// connectArgoRollouts makes the controllers watch Argo Rollouts as they watch the built-in kinds.
func (c *Controllers) connectArgoRollouts(cache *argocache.Cache) {
	feed := &queue.Feed{Replay: cache.Replay}
	cache.OnChange = feed.Publish
	cache.OnWorkloadRefChange = c.restarts.Enqueue
	cache.OnAvailabilityChange = c.policies.AddIntegration(integration.ArgoRollouts, cache.Availability)
	cache.Needed = func(ctx context.Context, namespace string) (bool, error) {
		return c.policies.IntegrationRequested(ctx, namespace, integration.ArgoRollouts)
	}
	c.Changes.Subscribe(feed, &appsv1.Deployment{})
	c.Restarts.Subscribe(feed, &appsv1.Deployment{})
	c.Policies.Subscribe(feed, &appsv1.Deployment{})
}

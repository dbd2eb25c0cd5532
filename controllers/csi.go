package controllers

import (
	"context"

	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/internal/core/csi"
)

// enqueueClassConsumers enqueues the workloads that mount a SecretProviderClass. An empty namespace or class matches all.
func (c *Controllers) enqueueClassConsumers(ctx context.Context, namespace, class string) {
	workloads, err := c.restarts.Gatherer.Resolver.Workloads.InNamespace(ctx, namespace)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot find the workloads that mount a SecretProviderClass",
			"namespace", namespace, "class", class)
	}
	for _, w := range workloads {
		classes := w.SecretProviderClasses()
		anyClass := class == "" && len(classes) > 0
		if anyClass || csi.ContainsClass(classes, class) {
			c.restarts.Enqueue(w.Key)
		}
	}
}

package doctor

import (
	"context"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// splitNamespaces divides the watched namespaces. A namespace that the user may not read counts as existing.
func (c *checker) splitNamespaces(ctx context.Context) (existing, deleted []string) {
	if c.manager.Watched() == nil {
		return c.namespaces(), nil
	}
	for _, name := range c.manager.Watched() {
		var namespace corev1.Namespace
		err := c.Client.Get(ctx, client.ObjectKey{Name: name}, &namespace)
		if apierrors.IsNotFound(err) || namespace.DeletionTimestamp != nil {
			deleted = append(deleted, name)
		} else {
			existing = append(existing, name)
		}
	}
	return existing, deleted
}

// reportDeletedNamespaces names the watched namespaces in which Helm cannot create KICK's Roles. Every helm upgrade fails for them.
func (c *checker) reportDeletedNamespaces(ctx context.Context) {
	existing, deleted := c.splitNamespaces(ctx)
	fix := "create the namespace, then " + rolesFix
	if len(existing) > 0 { // An empty list would give KICK the whole cluster.
		fix = "run helm upgrade with your current chart and --reset-then-reuse-values --set-string 'watchNamespaces={" +
			strings.Join(existing, ",") + "}'; or " + fix
	}
	for _, name := range deleted {
		c.report(Problem, fix, "the chart value watchNamespaces names the namespace %s, which does not exist or is being deleted", name)
	}
}

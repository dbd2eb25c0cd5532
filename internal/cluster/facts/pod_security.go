package facts

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/podsecurity"
)

// readPodSecurityLevel prepares the check to which the list of Pods adds. KICK may read namespaces only if it works in all of them.
func (g *Gathering) readPodSecurityLevel(ctx context.Context) error {
	g.podSecurityLevel = podsecurity.Check{}
	if !g.Resolver.ClusterWide() || !podsecurity.Matters(g.Facts.Rollout) {
		return nil
	}
	var namespace corev1.Namespace
	err := g.Resolver.Namespaces.Get(ctx, client.ObjectKey{Name: g.Facts.Namespace}, &namespace, client.UnsafeDisableDeepCopy)
	g.Facts.NamespaceForbidden = apierrors.IsForbidden(err)
	if client.IgnoreNotFound(err) != nil && !g.Facts.NamespaceForbidden {
		return fmt.Errorf("get the Pod Security level of namespace %s: %w", g.Facts.Namespace, err)
	}
	g.podSecurityLevel = podsecurity.ForNamespace(namespace.Labels)
	return nil
}

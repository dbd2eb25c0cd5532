package controllers

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/csi"
)

// followsCSI reports whether some policy follows the Secrets Store CSI driver.
func (c *Controllers) followsCSI(ctx context.Context) (bool, error) {
	policies, err := c.restarts.Gatherer.Scopes.Stored(ctx, metav1.NamespaceAll)
	return slices.ContainsFunc(policies, func(p v1alpha1.Policy) bool {
		return p.Terms().Discovery.SecretsStoreCSI == v1alpha1.SourcesFollow
	}), err
}

// wakeMounting queues the workloads that mount a class. Empty names stand for all namespaces and classes.
func (c *Controllers) wakeMounting(ctx context.Context, namespace, class string) {
	workloads, err := c.restarts.Gatherer.Scopes.Workloads.InNamespace(ctx, namespace)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "find the workloads that mount a SecretProviderClass", "namespace", namespace, "class", class)
	}
	for _, w := range workloads {
		if classes := w.Classes(); class == "" && len(classes) > 0 || csi.Among(classes, class) {
			c.restarts.Wake(w.Key)
		}
	}
}

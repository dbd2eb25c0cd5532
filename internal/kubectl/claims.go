package kubectl

import (
	"context"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/obstacle"
)

// heldClaims warns of volume claims that would block the restart of a workload. A user who may not list claims gets no warnings.
func (s *session) heldClaims(ctx context.Context, namespace string, workloads []*workload.Workload) (map[workload.Key]string, error) {
	var claims corev1.PersistentVolumeClaimList
	if err := s.client.List(ctx, &claims, client.InNamespace(namespace)); err != nil {
		if apierrors.IsForbidden(err) {
			return nil, nil
		}
		return nil, fmt.Errorf("list the volume claims of namespace %s: %w", namespace, err)
	}
	warnings := map[workload.Key]string{}
	for _, w := range workloads {
		if deployment, ok := w.Object().(*appsv1.Deployment); ok {
			warnings[w.Key] = obstacle.HeldClaim(deployment, claims.Items)
		}
	}
	return warnings, nil
}

package facts

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/slot"
)

// SlotFacts reads what slot.Of needs to know of a workload.
func (r *Resolver) SlotFacts(ctx context.Context, w *workload.Workload, ownRollout bool) (slot.Facts, error) {
	known := slot.Facts{Stamp: w.Stamp(), StampedAt: w.StampedAt(), Rollout: w.RolloutState(), OwnRollout: ownRollout}
	if !ownRollout || known.Rollout.Complete {
		return known, nil
	}
	effective, err := r.EffectivePolicy(ctx, w)
	if effective.Managed() {
		known.Deadline = effective.RolloutDeadline()
	}
	return known, err
}

// markSingleNamespace marks the cluster policies whose limit needs no reserve, because they select no other namespace. A user who may not
// list namespaces assumes that, and learns otherwise from the request.
func (r *Resolver) markSingleNamespace(ctx context.Context, effective *policy.Effective, namespace string) error {
	if !slices.ContainsFunc(effective.Policies, gate.HasReserve) {
		return nil
	}
	var list corev1.NamespaceList
	if err := r.Cache.List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil && !apierrors.IsForbidden(err) {
		return fmt.Errorf("list the namespaces: %w", err)
	}
	effective.Policies = slices.Clone(effective.Policies)
	for i, p := range effective.Policies {
		effective.Policies[i].SingleNamespace = p.Cluster && !slices.ContainsFunc(list.Items, func(other corev1.Namespace) bool {
			return other.Name != namespace && other.Name != r.OwnNamespace && p.SelectsNamespace(labels.Set(other.Labels))
		})
	}
	return nil
}

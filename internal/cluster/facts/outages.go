package facts

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// Outages returns the workloads of a namespace, or of all, for which requeststatus.IsOutage holds. The requests are those of the same
// namespaces. After an error it still returns the workloads that it has found. In the manager it reads only caches.
func (r *Resolver) Outages(ctx context.Context, namespace string, requests []v1alpha1.KickRequest) ([]*workload.Workload, error) {
	all, listErr := r.Workloads.InNamespace(ctx, namespace)
	statuses := map[v1alpha1.TargetRef]*v1alpha1.KickRequestStatus{}
	for i := range requests {
		statuses[requests[i].Spec.TargetRef] = &requests[i].Status
	}
	var down []*workload.Workload
	var policyErr error
	policies := map[string][]policy.Policy{}
	for _, w := range all {
		state := w.RolloutState()
		if !state.Down() {
			continue
		}
		if _, read := policies[w.Key.Namespace]; !read {
			listed, err := r.Policies(ctx, w.Key.Namespace)
			policies[w.Key.Namespace] = listed
			policyErr = cmp.Or(policyErr, err)
		}
		managed := policy.EffectiveFor(policies[w.Key.Namespace], w.ForPolicy()).Managed()
		if requeststatus.IsOutage(state, managed, statuses[w.TargetRef()]) {
			down = append(down, w)
		}
	}
	slices.SortFunc(down, func(a, b *workload.Workload) int { return cmp.Compare(a.Key.String(), b.Key.String()) })
	return down, errors.Join(listErr, policyErr)
}

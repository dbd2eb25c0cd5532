package policywarning

import (
	"context"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/integration"
)

// argoListTimeout limits the time for listing Argo Rollouts. The API server denies a policy if its webhook times out.
const argoListTimeout = 2 * time.Second

// argoRolloutSnapshot serves List from one earlier list. A cluster policy would otherwise cost an API request for each namespace.
type argoRolloutSnapshot struct {
	workload.ArgoRolloutStore
	items []*workload.Rollout
	err   error
}

// List implements workload.ArgoRolloutStore.
func (s argoRolloutSnapshot) List(_ context.Context, namespace string) ([]*workload.Rollout, error) {
	inOtherNamespace := func(r *workload.Rollout) bool { return namespace != "" && r.Namespace != namespace }
	return slices.DeleteFunc(slices.Clone(s.items), inOtherNamespace), s.err
}

// withArgoRolloutsFor returns a client that also lists the Argo Rollouts in the policy's namespaces, if the policy selects that kind.
func withArgoRolloutsFor(ctx context.Context, workloads *workload.Client, checked v1alpha1.Policy) *workload.Client {
	if workloads.ArgoRollouts != nil {
		return workloads
	}
	withSnapshot := *workloads
	withSnapshot.ArgoRollouts = argoRolloutSnapshot{}
	if integration.ArgoRollouts.RequestedBy(&checked.Terms().Discovery) {
		ctx, cancel := context.WithTimeout(ctx, argoListTimeout)
		defer cancel()
		items, err := (&workload.LiveArgoRollouts{Live: workloads.Live}).List(ctx, checked.GetNamespace())
		withSnapshot.ArgoRollouts = argoRolloutSnapshot{items: items, err: err}
	}
	return &withSnapshot
}

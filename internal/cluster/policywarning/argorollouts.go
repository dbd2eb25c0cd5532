package policywarning

import (
	"context"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/integration"
)

// argoListTimeout bounds the list of Rollouts for the warnings of a policy. The API server refuses a policy whose webhook is late.
const argoListTimeout = 2 * time.Second

// argoRolloutSnapshot answers In from one earlier list. A cluster policy would otherwise cost a request for each namespace.
type argoRolloutSnapshot struct {
	workload.ArgoRolloutStore
	items []*workload.Rollout
	err   error
}

// List implements workload.ArgoRolloutStore.
func (h argoRolloutSnapshot) List(_ context.Context, namespace string) ([]*workload.Rollout, error) {
	elsewhere := func(r *workload.Rollout) bool { return namespace != "" && r.Namespace != namespace }
	return slices.DeleteFunc(slices.Clone(h.items), elsewhere), h.err
}

// withArgoRolloutsFor returns a client that lists the Rollouts in reach of a policy, if the policy asks for them.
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

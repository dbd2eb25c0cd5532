package webhooks

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/integration"
)

// noMatchTTL is how long the webhooks believe that the API server serves no Rollouts.
const noMatchTTL = 30 * time.Second

// noMatchCachingReader spares a cluster without Argo Rollouts a discovery for each list of them. Only the leader watches that kind.
type noMatchCachingReader struct {
	client.Reader
	clock     clock.PassiveClock
	noMatchAt atomic.Pointer[time.Time]
}

// List implements client.Reader.
func (r *noMatchCachingReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	_, rollouts := list.(*workload.RolloutList)
	if missed := r.noMatchAt.Load(); rollouts && missed != nil && r.clock.Since(*missed) < noMatchTTL {
		return nil
	}
	err := r.Reader.List(ctx, list, options...)
	if rollouts && meta.IsNoMatchError(err) {
		r.noMatchAt.Store(new(r.clock.Now()))
	}
	return err
}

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

// withoutArgoRollouts returns a client that lists only the built-in kinds.
func withoutArgoRollouts(workloads *workload.Client) *workload.Client {
	bare := *workloads
	bare.ArgoRollouts = argoRolloutSnapshot{}
	return &bare
}

// withArgoRolloutsFor returns a client that lists the Rollouts in reach of a policy, if the policy asks for them.
func withArgoRolloutsFor(ctx context.Context, workloads *workload.Client, checked v1alpha1.Policy) *workload.Client {
	if workloads.ArgoRollouts != nil {
		return workloads
	}
	once := withoutArgoRollouts(workloads)
	if integration.ArgoRollouts.RequestedBy(&checked.Terms().Discovery) {
		ctx, cancel := context.WithTimeout(ctx, argoListTimeout)
		defer cancel()
		items, err := (&workload.LiveArgoRollouts{Live: workloads.Live}).List(ctx, checked.GetNamespace())
		once.ArgoRollouts = argoRolloutSnapshot{items: items, err: err}
	}
	return once
}

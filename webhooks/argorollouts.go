package webhooks

import (
	"context"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/workload"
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

// withoutArgoRollouts returns a client that lists only the built-in kinds.
func withoutArgoRollouts(workloads *workload.Client) *workload.Client {
	bare := *workloads
	bare.ArgoRollouts = noArgoRollouts{}
	return &bare
}

// noArgoRollouts is a store that lists no Argo Rollouts.
type noArgoRollouts struct{ workload.ArgoRolloutStore }

// List implements workload.ArgoRolloutStore.
func (noArgoRollouts) List(context.Context, string) ([]*workload.Rollout, error) { return nil, nil }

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

// noMatchTTL is how long the webhooks remember that the API server does not serve Argo Rollouts.
const noMatchTTL = 30 * time.Second

// noMatchCachingReader avoids a discovery request for each list of Argo Rollouts in a cluster that does not have that kind. The webhooks
// list from the API server, because only the leader watches Argo Rollouts.
type noMatchCachingReader struct {
	client.Reader
	clock     clock.PassiveClock
	noMatchAt atomic.Pointer[time.Time]
}

// List implements client.Reader.
func (r *noMatchCachingReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	_, isArgoRollouts := list.(*workload.RolloutList)
	if at := r.noMatchAt.Load(); isArgoRollouts && at != nil && r.clock.Since(*at) < noMatchTTL {
		return nil
	}
	err := r.Reader.List(ctx, list, options...)
	if isArgoRollouts && meta.IsNoMatchError(err) {
		r.noMatchAt.Store(new(r.clock.Now()))
	}
	return err
}

// withoutArgoRollouts returns a client that lists only the built-in kinds.
func withoutArgoRollouts(workloads *workload.Client) *workload.Client {
	builtInOnly := *workloads
	builtInOnly.ArgoRollouts = noArgoRollouts{}
	return &builtInOnly
}

// noArgoRollouts is a store that lists no Argo Rollouts.
type noArgoRollouts struct{ workload.ArgoRolloutStore }

// List implements workload.ArgoRolloutStore.
func (noArgoRollouts) List(context.Context, string) ([]*workload.Rollout, error) { return nil, nil }

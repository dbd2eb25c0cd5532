package restarts

import (
	"context"
	"slices"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// deletedRequestRecheckInterval is how often KICK looks at a rollout that holds a slot and has lost its request.
const deletedRequestRecheckInterval = time.Second

// releaseSlotWithoutRequest frees the slot of a workload without a request. The editors of a namespace may delete requests, so a slot of a
// cluster policy stays taken until the rollout is complete or its deadline has passed.
func (c *Controller) releaseSlotWithoutRequest(ctx context.Context, target *workload.Workload) (ctrl.Result, error) {
	if c.limiter.activeUnderClusterPolicy(target.Key) && !target.RolloutState().Complete {
		effective, err := c.Gatherer.Resolver.EffectivePolicy(ctx, target)
		if err != nil {
			return ctrl.Result{}, err
		}
		if c.Clock.Now().Sub(requeststatus.StampTime(target.Stamp())).Abs() < effective.RolloutDeadline() {
			return followRollout(deletedRequestRecheckInterval), nil
		}
	}
	c.limiter.release(target.Key)
	return ctrl.Result{}, nil
}

// activeUnderClusterPolicy reports whether a workload holds a slot that a cluster policy limits.
func (s *concurrencyLimiter) activeUnderClusterPolicy(key workload.Key) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.active[key].Limits, func(p gate.PoolLimit) bool { return p.Namespace == "" && p.Limit > 0 })
}

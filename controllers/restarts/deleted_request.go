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

// deletedRequestRecheckInterval is how often KICK rechecks a rollout that has a slot and whose request was deleted.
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

// activeUnderClusterPolicy reports whether a workload has a slot under the concurrency limit of a ClusterKickPolicy.
func (l *concurrencyLimiter) activeUnderClusterPolicy(key workload.Key) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.slots[key].claim.Limits, func(p gate.PoolLimit) bool { return p.Namespace == "" && p.Limit > 0 })
}

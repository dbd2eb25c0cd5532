package restarts

import (
	"context"
	"slices"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/stored"
)

// unrecordedPause is how often KICK looks at a rollout that holds a slot and has lost its request.
const unrecordedPause = time.Second

// releaseUnrecorded frees the slot of a workload without a request. The editors of a namespace may delete requests, so a slot of a
// cluster policy stays taken until the rollout is complete or its deadline has passed.
func (c *Controller) releaseUnrecorded(ctx context.Context, target *workload.Workload) (ctrl.Result, error) {
	if c.slots.heldInCluster(target.Key) && !target.Rollout().Complete {
		scope, err := c.Gatherer.Scopes.Of(ctx, target)
		if err != nil {
			return ctrl.Result{}, err
		}
		if c.Clock.Now().Sub(stored.TimeOf(target.Stamp())).Abs() < scope.RolloutDeadline() {
			return followRollout(unrecordedPause), nil
		}
	}
	c.slots.release(target.Key)
	return ctrl.Result{}, nil
}

// heldInCluster reports whether a workload holds a slot that a cluster policy limits.
func (s *slots) heldInCluster(key workload.Key) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.held[key].Places, func(p gate.Place) bool { return p.Namespace == "" && p.Limit > 0 })
}

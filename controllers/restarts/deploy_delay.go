package restarts

import (
	"context"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// A deploy writes some sources and then the Pod template, usually within a second. A decision after each write would list the Pods and
// store a status that the next write replaces. So the first decision comes a moment later. The ledger has the change meanwhile, and the
// quiet period outlasts the delay, so a restart is later only if KICK has seen its change late.
const maxDeployDelay = time.Second

// deployDelay is zero for a stalled request, because the change may be the fix, and the plugin fails on a stalled status.
func deployDelay(effective policy.Effective, kickRequest *v1alpha1.KickRequest) time.Duration {
	if kickRequest != nil && requeststatus.IsStalled(&kickRequest.Status) {
		return 0
	}
	quiet, maxQuiet := effective.QuietPeriod()
	return min(maxDeployDelay, quiet/2, maxQuiet/2)
}

// EnqueueForChange is EnqueueConsumers for a source that has just changed, with the shortest delay of its managed consumers.
func (c *Controller) EnqueueForChange(ctx context.Context, key source.Key, managed []facts.Consumer) {
	delay := maxDeployDelay
	for _, consumer := range managed {
		kickRequest, _ := c.latestRequest(ctx, consumer.Workload.Key)
		delay = min(delay, deployDelay(consumer.Policy, kickRequest))
	}
	c.enqueueConsumersAfter(ctx, key, delay)
}

// delayOfNewRequest delays a request that KICK has created for a change, and not one for a manual restart or a first read.
func (c *Controller) delayOfNewRequest(object client.Object) time.Duration {
	created := object.(*v1alpha1.KickRequest)
	if created.Status.Phase != "" || created.Spec.Manual != nil {
		return 0
	}
	return c.state.get(workload.TargetOf(created)).createDelay
}

// beginsDeploy reports whether an update has a new Pod template that the workload's controller has yet to observe. The update in which it
// does follows at once, and is not delayed.
func beginsDeploy(before, after client.Object) bool {
	old, _ := workload.Of(before)
	current, _ := workload.Of(after)
	return old.UID() == current.UID() && old.TemplateID() != current.TemplateID() && current.GenerationNotObserved()
}

package restarts

import (
	"cmp"
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// claims holds the limits that each running restart counts against.
type claims map[workload.Key]gate.ConcurrencyClaim

// listRunning finds the restarts that earlier leaders have begun.
func (c *Controller) listRunning(ctx context.Context) (claims, error) {
	workloads, err := c.workloads.InNamespace(ctx, metav1.NamespaceAll)
	if err != nil {
		return nil, err
	}
	running := claims{}
	unrecorded := map[string]*gate.Usage{}
	for _, target := range workloads {
		kickRequest, err := c.peerRequest(ctx, target.Key)
		if err != nil {
			return nil, err
		}
		until, err := c.unrecordedUntil(ctx, target, kickRequest, target.HasOwnStamp())
		if err != nil {
			return nil, err
		}
		recorded := kickRequest != nil && requeststatus.Restarting(&kickRequest.Status)
		if !recorded && until.IsZero() {
			continue
		}
		claim, err := c.Gatherer.Resolver.ConcurrencyClaimOf(ctx, target)
		if err != nil {
			return nil, err
		}
		if !recorded { // An editor can imitate KICK's stamp, so stamps alone get no more than the share of their namespace.
			usage := cmp.Or(unrecorded[claim.Namespace], &gate.Usage{ClusterLimit: c.limiter.usage.ClusterLimit})
			unrecorded[claim.Namespace] = usage
			if !usage.Allows(claim) {
				continue
			}
			usage.Set(target.Key.ID(), claim)
		}
		running[target.Key] = claim
	}
	return running, nil
}

// holdUnrecorded keeps the slot of a running restart whose request was deleted, which the editors of a namespace may do. It returns until
// when, and zero if there is no such restart. The request is nil, or a newer request.
func (c *Controller) holdUnrecorded(ctx context.Context, target *workload.Workload, kickRequest *v1alpha1.KickRequest) (time.Time, error) {
	until, err := c.unrecordedUntil(ctx, target, kickRequest, c.limiter.isRunning(target.Key))
	if until.IsZero() {
		return until, err
	}
	claim, err := c.Gatherer.Resolver.ConcurrencyClaimOf(ctx, target)
	if err == nil {
		c.limiter.hold(target.Key, claim)
	}
	return until, err
}

// unrecordedUntil returns the deadline of KICK's incomplete rollout if no request records that restart, and zero otherwise.
func (c *Controller) unrecordedUntil(
	ctx context.Context, target *workload.Workload, kickRequest *v1alpha1.KickRequest, restartedByKICK bool,
) (time.Time, error) {
	state := target.RolloutState()
	recorded := kickRequest != nil && len(kickRequest.Status.History) > 0
	if recorded || !restartedByKICK || state.Complete || state.Paused || state.OnDelete {
		return time.Time{}, nil
	}
	effective, err := c.Gatherer.Resolver.EffectivePolicy(ctx, target)
	restartedAt := requeststatus.StampTime(target.Stamp())
	if err != nil || !effective.Managed() || c.Clock.Now().Sub(restartedAt).Abs() >= effective.RolloutDeadline() {
		return time.Time{}, err
	}
	return restartedAt.Add(effective.RolloutDeadline()), nil
}

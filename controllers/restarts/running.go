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
		until, err := c.ownRolloutDeadline(ctx, target, slot{started: target.HasOwnStamp()})
		if err != nil {
			return nil, err
		}
		status := statusOf(kickRequest)
		recorded := requeststatus.Restarting(status) || justPatched(status, target)
		if unfollowed := !until.IsZero() && !follows(status, target); !recorded && !unfollowed {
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

// justPatched reports whether a decided restart is on the template, and its status does not say so yet. It may still show a denial.
func justPatched(status *v1alpha1.KickRequestStatus, target *workload.Workload) bool {
	decided := status.CurrentRollout
	return decided != nil && decided.Stamp != "" && !decided.Issued && decided.Stamp == target.Stamp()
}

// holdUnrecorded keeps the slot of a running restart that its request does not follow. It returns the deadline of the running restart,
// whether or not the request follows it, and zero if there is none. The request may be nil.
func (c *Controller) holdUnrecorded(ctx context.Context, target *workload.Workload, kickRequest *v1alpha1.KickRequest) (time.Time, error) {
	until, err := c.ownRolloutDeadline(ctx, target, c.limiter.slotOf(target.Key))
	if until.IsZero() || follows(statusOf(kickRequest), target) {
		return until, err
	}
	claim, err := c.Gatherer.Resolver.ConcurrencyClaimOf(ctx, target)
	if err == nil {
		c.limiter.hold(target.Key, claim)
	}
	return until, err
}

func statusOf(kickRequest *v1alpha1.KickRequest) *v1alpha1.KickRequestStatus {
	if kickRequest == nil {
		return &v1alpha1.KickRequestStatus{}
	}
	return &kickRequest.Status
}

// follows reports whether a status shows how the restart on the template goes. It does not if an editor has deleted the request that made
// that restart, or if a later restart is decided and cannot be written.
func follows(status *v1alpha1.KickRequestStatus, target *workload.Workload) bool {
	next := status.CurrentRollout
	displaced := next != nil && next.Stamp != "" && !next.Issued && next.Stamp != target.Stamp()
	return len(status.History) > 0 && !displaced
}

// ownRolloutDeadline returns the deadline of KICK's incomplete rollout, zero for none.
func (c *Controller) ownRolloutDeadline(ctx context.Context, target *workload.Workload, held slot) (time.Time, error) {
	if state := target.RolloutState(); !held.started || state.Complete || state.Paused || state.OnDelete {
		return time.Time{}, nil
	}
	effective, err := c.Gatherer.Resolver.EffectivePolicy(ctx, target)
	restartedAt := cmp.Or(held.patchedAt, requeststatus.StampTime(target.Stamp()))
	if err != nil || !effective.Managed() || c.Clock.Now().Sub(restartedAt).Abs() >= effective.RolloutDeadline() {
		return time.Time{}, err
	}
	return restartedAt.Add(effective.RolloutDeadline()), nil
}

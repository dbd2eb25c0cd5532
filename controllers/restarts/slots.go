package restarts

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/slot"
)

// The limiter lives in memory, and this file keeps it in line with the cluster. A workload holds a place, its slot in the limiter, for as
// long as slot.Of gives a reason. For example, with a limit of 1, api waits while KICK restarts web:
//
//	What happens                                  Reason       Because
//	The decision is stored, and web is patched.   Recorded     the request shows a restart (updateSlot)
//	A user deletes the request of web.            Unrecorded   the rollout goes on, and the limiter knows that it began it (readPlace)
//	The leader changes.                           Unrecorded   the template has a stamp in KICK's form (listRunning)
//	The rollout completes.                        None         so updateSlot releases the slot, and api restarts
//
// An Unrecorded hold also ends at rolloutDeadline. If the retry of a denied patch succeeds and the next write of the status fails, the
// request still shows the denial. holdByStored then answers Patched. holdAfter never does, because its step has seen the template.
//
// This assumes that a workload's status is complete only when its controller has seen the patch and replaced every Pod:
// https://github.com/kubernetes/kubectl/blob/v0.34.5/pkg/polymorphichelpers/rollout_status.go

// claims holds the limits that each running restart counts against.
type claims map[workload.Key]gate.ConcurrencyClaim

// listRunning finds the restarts that earlier leaders have begun.
func (c *Controller) listRunning(ctx context.Context) (claims, error) {
	workloads, err := c.workloads.InNamespace(ctx, metav1.NamespaceAll)
	if err != nil {
		return nil, err
	}
	running := claims{}
	for _, target := range workloads {
		kickRequest, err := c.peerRequest(ctx, target.Key)
		if err != nil {
			return nil, err
		}
		known, err := c.Gatherer.Resolver.PlaceFacts(ctx, target, target.HasOwnStamp())
		if err != nil {
			return nil, err
		}
		hold := slot.Of(statusOf(kickRequest), known, c.Clock.Now())
		if !hold.Held() {
			continue
		}
		claim, err := c.Gatherer.Resolver.ConcurrencyClaimOf(ctx, target)
		if err != nil {
			return nil, err
		}
		claim.Stalled = requeststatus.IsStalled(statusOf(kickRequest))
		claim.Unrecorded = hold.Reason == slot.Unrecorded
		running[target.Key] = claim
	}
	return running, nil
}

// readPlace reads the facts for slot.Of. A rollout that no request shows gets its current limits here, because no step will supply them.
func (r *reconciliation) readPlace(ctx context.Context, status *v1alpha1.KickRequestStatus) (err error) {
	target := r.gathering.Workload
	r.placeFacts, err = r.Gatherer.Resolver.PlaceFacts(ctx, target, r.limiter.slotOf(target.Key).started)
	if err != nil || r.holdByStored(status).Reason != slot.Unrecorded {
		return err
	}
	claim, err := r.Gatherer.Resolver.ConcurrencyClaimOf(ctx, target)
	if err == nil {
		claim.Stalled = requeststatus.IsStalled(status)
		claim.Unrecorded = true
		r.limiter.hold(target.Key, claim)
	}
	return err
}

// holdByStored is the hold by a status that may lag behind a patch.
func (r *reconciliation) holdByStored(status *v1alpha1.KickRequestStatus) slot.Hold {
	return slot.Of(status, r.currentPlaceFacts(), r.Clock.Now())
}

// holdAfter is the hold once a step is taken.
func (r *reconciliation) holdAfter(step request.Step) slot.Hold {
	known := r.currentPlaceFacts()
	known.Decided = true
	return slot.Of(&step.Status, known, r.Clock.Now())
}

// currentPlaceFacts adds a patch of this reconcile.
func (r *reconciliation) currentPlaceFacts() slot.Facts {
	known := r.placeFacts
	known.Stamp = r.gathering.Workload.Stamp()
	known.PatchedAt = r.limiter.slotOf(r.gathering.Workload.Key).patchedAt
	return known
}

// updateSlot tells the limiter the status of a step. It returns when the hold ends by itself, zero for never.
func (r *reconciliation) updateSlot(step request.Step) time.Time {
	hold := r.holdAfter(step)
	if hold.Reason != slot.Unrecorded {
		r.limiter.update(r.gathering.Workload.Key, step.Claim, &step.Status)
	}
	return hold.Until
}

func statusOf(kickRequest *v1alpha1.KickRequest) *v1alpha1.KickRequestStatus {
	if kickRequest == nil {
		return &v1alpha1.KickRequestStatus{}
	}
	return &kickRequest.Status
}

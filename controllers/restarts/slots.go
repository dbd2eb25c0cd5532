package restarts

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/slot"
)

// The limiter lives in memory, and this file keeps it in line with the cluster. A workload holds a slot for as long as slot.Of gives a
// reason. For example, with a limit of 1, api waits while KICK restarts web:
//
//	What happens                                  Reason       Because
//	The decision is stored, and web is patched.   Recorded     the request shows a restart (keepOrReleaseSlot)
//	A user deletes the request of web.            Unrecorded   the rollout goes on, and the limiter knows that it began it (readSlotFacts)
//	The leader changes.                           Unrecorded   the template has a stamp in KICK's form (listRunning)
//	The rollout completes.                        None         so keepOrReleaseSlot releases the slot, and api restarts
//
// An Unrecorded slot is also released at rolloutDeadline. If the retry of a denied patch succeeds and the next write of the status fails,
// the request still shows the denial. storedSlotState then answers Patched. slotStateAfter never does, because its step has seen the
// template.
//
// This assumes that a workload's status is complete only when its controller has seen the patch and replaced every Pod:
// https://github.com/kubernetes/kubectl/blob/v0.34.5/pkg/polymorphichelpers/rollout_status.go

// runningRestarts holds the limits that each running restart counts against.
type runningRestarts map[workload.Key]gate.SlotSpec

// listRunning finds the restarts that earlier leaders have begun.
func (c *Controller) listRunning(ctx context.Context) (runningRestarts, error) {
	workloads, err := c.workloads.InNamespace(ctx, metav1.NamespaceAll)
	if err != nil {
		return nil, err
	}
	running := runningRestarts{}
	for _, target := range workloads {
		kickRequest, err := c.peerRequest(ctx, target.Key)
		if err != nil {
			return nil, err
		}
		known, err := c.Gatherer.Resolver.SlotFacts(ctx, target, target.HasOwnStamp())
		if err != nil {
			return nil, err
		}
		state := slot.Of(statusOf(kickRequest), known, c.Clock.Now())
		if !state.Held() {
			continue
		}
		spec, err := c.Gatherer.Resolver.SlotSpecOf(ctx, target)
		if err != nil {
			return nil, err
		}
		spec.Unrecorded = state.Reason == slot.Unrecorded
		running[target.Key] = slot.Describe(spec, statusOf(kickRequest))
	}
	return running, nil
}

// readSlotFacts reads the facts for slot.Of. A rollout that no request shows gets its current limits here, because no step will supply
// them.
func (r *reconciliation) readSlotFacts(ctx context.Context, status *v1alpha1.KickRequestStatus) (err error) {
	target := r.gathering.Workload
	r.slotFacts, err = r.Gatherer.Resolver.SlotFacts(ctx, target, r.limiter.slotOf(target.Key).started)
	if err != nil || r.storedSlotState(status).Reason != slot.Unrecorded {
		return err
	}
	spec, err := r.Gatherer.Resolver.SlotSpecOf(ctx, target)
	if err == nil {
		spec = spec.WithBudgetsOf(r.limiter.slotOf(target.Key).spec)
		spec.Unrecorded = true
		r.limiter.countRunning(target.Key, slot.Describe(spec, status))
	}
	return err
}

// storedSlotState is the state according to a status that may lag behind a patch.
func (r *reconciliation) storedSlotState(status *v1alpha1.KickRequestStatus) slot.State {
	return slot.Of(status, r.currentSlotFacts(), r.Clock.Now())
}

// slotStateAfter is the state once a step is taken.
func (r *reconciliation) slotStateAfter(step request.Step) slot.State {
	known := r.currentSlotFacts()
	known.Decided = true
	return slot.Of(&step.Status, known, r.Clock.Now())
}

// currentSlotFacts adds a patch of this reconcile.
func (r *reconciliation) currentSlotFacts() slot.Facts {
	known := r.slotFacts
	known.Stamp = r.gathering.Workload.Stamp()
	known.PatchedAt = r.limiter.slotOf(r.gathering.Workload.Key).patchedAt
	return known
}

// keepOrReleaseSlot tells the limiter the status of a step. This is where a restart that has ended releases its slot. It returns when the
// slot of an Unrecorded rollout expires, zero for any other.
func (r *reconciliation) keepOrReleaseSlot(step request.Step) time.Time {
	state := r.slotStateAfter(step)
	if state.Reason != slot.Unrecorded {
		r.limiter.keepOrRelease(r.gathering.Workload.Key, step.SlotSpec, &step.Status)
	}
	return state.Until
}

func statusOf(kickRequest *v1alpha1.KickRequest) *v1alpha1.KickRequestStatus {
	if kickRequest == nil {
		return &v1alpha1.KickRequestStatus{}
	}
	return &kickRequest.Status
}

package request

import (
	"fmt"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// awaitReplacement waits for a user to delete the Pods. It advises that only while no Pod is missing.
func (d decision) awaitReplacement() Step {
	if blocked := d.blockedReplacementMessage(); blocked != "" {
		return d.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonRolloutBlocked, blocked)
	}
	var message string
	switch awaited := textutil.JoinShort(d.Replacement.AwaitedPods.Descriptions()); {
	case d.Replacement.MayDeletePods():
		message = "KICK has set the restartedAt annotation, but the update strategy is OnDelete: delete the old Pods to finish the restart"
	case len(d.Replacement.UnreadyOldPods) > 0:
		message = textutil.JoinParts("the update strategy is OnDelete, and old Pods remain",
			"keep the ready Pods, and first delete those that are old and not ready: "+textutil.JoinShort(d.Replacement.UnreadyOldPods))
	case d.Replacement.OldPodsRemain:
		message = textutil.JoinParts("the update strategy is OnDelete, and old Pods remain",
			"keep the ready Pods until these are ready too: "+awaited)
	case awaited != "":
		message = "the old Pods are gone, and the restart finishes when these are ready: " + awaited
	default:
		message = "the old Pods are gone, and the restart finishes when the workload's status is complete: " + d.facts.Rollout.Message
	}
	return d.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonAwaitingManualReplacement, message)
}

// blockedReplacementMessage is empty unless a user has to fix something. No deadline ends a restart with OnDelete.
func (d decision) blockedReplacementMessage() string {
	switch {
	case d.Blocker.PodsRefused:
		return d.blockerMessage()
	case d.Blocker.BeforeGap != "":
		return textutil.JoinParts("the StatefulSet does not create its missing Pods while Pod "+d.Blocker.BeforeGap+" is not ready",
			rolloutMessage(d.facts), "keep the ready Pods, and fix or delete Pod "+d.Blocker.BeforeGap)
	default:
		return d.overduePodMessage()
	}
}

// overduePodMessage is empty if no Pod is overdue.
func (d decision) overduePodMessage() string {
	state := rolloutMessage(d.facts)
	switch overdue := d.Readiness.OverduePod(); {
	case overdue == nil:
		return ""
	case overdue.Terminating():
		return textutil.JoinParts("the old Pod "+overdue.Name+" is still terminating, so its replacement cannot start", state,
			"check the Pod's node and finalizers")
	case d.Restart.Soaking:
		return textutil.JoinParts(soakOverdueMessage(overdue.Name, "become ready"), state)
	default:
		return textutil.JoinParts("the new Pod "+overdue.Name+" does not become ready", state, onDeleteAdvice)
	}
}

const onDeleteAdvice = "fix the cause, and delete the Pod unless it recovers, because the update strategy is OnDelete"

// soakOverdueMessage takes a Pod and what it fails to do.
func soakOverdueMessage(pod, goal string) string {
	return textutil.JoinParts(fmt.Sprintf("Pod %s of this canary does not %s, so the workloads that wait for it do not restart", pod, goal),
		onDeleteAdvice)
}

package request

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/progress"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// This file has the actions while a rollout runs, whoever began it.

// interrupt restarts in the middle of KICK's own rollout. While the gate is closed, the request follows that rollout.
func (d decision) interrupt() Step {
	attempt := restartOf(d).try()
	if attempt.Need != assess.NeedNothing || attempt.Stamp != "" {
		return attempt
	}
	followed := d.followRollout()
	reason := followed.Status.Ready().Reason
	state := followed.Status.Ready().Message
	next := "the restart for a newer change of " + textutil.JoinShort(displayNames(d.ChangesToDeliver))
	if d.Manual != nil {
		next = "the manual restart"
	}
	const unready = "a new Pod is not becoming ready"
	switch {
	case !d.MayFixPods:
	case d.Crashing:
		reason = v1alpha1.ReasonPodsCrashing
		state = podsCrashing
	case meta.IsStatusConditionTrue(attempt.Status.Conditions, v1alpha1.ConditionStalled):
		reason = v1alpha1.ReasonRolloutBlocked
		state = unready
	case reason == v1alpha1.ReasonRollingOut:
		state = unready
	}
	cause := textutil.JoinParts(state, next+" has to wait: "+attempt.Cause)
	step := d.adviseUnless(attempt.routine, followed.Status.Phase, reason, cause, attempt.Advice)
	step.Block = attempt.Block
	step.AwaitedCanaries = attempt.AwaitedCanaries
	step.RecheckAt = timeutil.Earliest(step.RecheckAt, attempt.RecheckAt)
	return step
}

const podsBeingReplaced = "the Pods are being replaced"

// followRollout waits for KICK's own rollout.
func (d decision) followRollout() Step {
	switch {
	case d.Soak.Pending():
		return d.soak()
	case d.Crashing && d.Blocker.StillDown == "":
		cause := textutil.JoinParts(podsCrashing, rolloutMessage(d.facts))
		return d.adviseByReason(v1alpha1.PhaseExecuting, v1alpha1.ReasonPodsCrashing, cause)
	case d.Blocker != progress.Blocker{}:
		return d.awaitBlocker(v1alpha1.PhaseExecuting)
	default:
		return d.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonRollingOut, d.withCountsIfDiagnosed(podsBeingReplaced))
	}
}

// withCountsIfDiagnosed adds how far a rollout has come, once it has stalled or a user asks. Each step would otherwise cost a status write.
func (d decision) withCountsIfDiagnosed(message string) string {
	if !d.facts.Diagnosis.Checked {
		return message
	}
	return message + ": " + rolloutMessage(d.facts)
}

// drain waits for terminating old Pods. After a quick rollout, Pods that terminate promptly are not worth a status write. Neither are those
// of a deploy, unless the wait or their grace period is long.
func (d decision) drain() (step Step) {
	wasQuick := d.Stage == requeststatus.RollingOut && d.before.Ready().Reason == v1alpha1.ReasonRollingOut && d.before.Progress == nil
	const message = "waiting for the old Pods to finish shutting down"
	endsSoon := d.now.Before(d.longWaitAt(d.before)) && d.RecheckAt.Before(d.now.Add(longWait))
	switch {
	case endsSoon && d.before.Ready().Message == awaitingOtherRollout && !d.Completion.Restarted():
		step = d.wait(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonRolloutInProgress, awaitingOtherRollout)
		step.Cause = message
	case !d.Completion.Restarted():
		step = d.wait(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonRolloutInProgress, message)
	case d.facts.Rollout.OnDelete:
		step = d.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonAwaitingManualReplacement, message)
	case wasQuick && d.now.Before(d.Terminating.PromptUntil):
		step = d.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonRollingOut, podsBeingReplaced)
		step.RecheckAt = timeutil.Earliest(step.RecheckAt, d.Terminating.PromptUntil)
	default:
		step = d.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonRollingOut, message)
		if d.Restart.ReplacedAt == nil {
			step.Status.CurrentRollout.ReplacedAt = new(metav1.NewMicroTime(d.now))
		}
	}
	step.WatchPod = d.Terminating.Slowest
	return step
}

const awaitingOtherRollout = "waiting for the workload's current rollout to finish"

// deployReadTime is how long KICK may take to read the other sources of a deploy, before it stores the wait with the causes that it knows.
const deployReadTime = 5 * time.Second

func (d decision) awaitOtherRollout() Step {
	message := d.withCountsIfDiagnosed(awaitingOtherRollout)
	if d.Crashing {
		message = awaitingOtherRollout + ", but its new Pods are crashing: " + rolloutMessage(d.facts)
	}
	step := d.wait(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonRolloutInProgress, message)
	if len(d.ReopenedBy) > 0 && len(d.facts.NewerVersionUnread) > 0 && !requeststatus.IsStalled(d.before) {
		step.StoreAfter = timeutil.Earliest(d.RequiredChanges.Latest(), d.now).Add(deployReadTime)
	}
	return step
}

// awaitResume waits for somebody to resume a paused Deployment. KICK never restarts a paused Deployment.
func (d decision) awaitResume() Step {
	step := d.adviseByReason(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonPaused, "the Deployment is paused")
	step.Status.Progress = nil
	return step
}

// cancelRestart stops a restart that stalls the controller of Argo Rollouts. The gate blocks the next restart for the same reason.
func (d decision) cancelRestart() Step {
	step := d.wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonEvictionBlocked,
		"KICK is cancelling its restart by removing spec.restartAt: "+d.facts.Eviction.OverlappingBudgetsMessage())
	step.CancelRestart = true
	return step
}

func (d decision) failStuckRollout() Step {
	if pod := d.Soak.RestartedPod; pod != "" {
		return d.end(v1alpha1.PhaseFailed, v1alpha1.ReasonRolloutDeadlineExceeded, fmt.Sprintf(
			"the new Pods of this canary never stayed ready for the soak time of %s: a container of Pod %s keeps restarting",
			d.facts.Policy.CanarySoak(), pod))
	}
	if d.Restart.Soaking && d.Restart.SoakingSince != nil {
		return d.end(v1alpha1.PhaseFailed, v1alpha1.ReasonRolloutDeadlineExceeded, textutil.JoinParts(fmt.Sprintf(
			"the Pods of this canary never stayed ready for the soak time of %s, which starts again when a Pod is unready or replaced",
			d.facts.Policy.CanarySoak()), rolloutMessage(d.facts)))
	}
	if d.RolloutFailed && d.facts.Rollout.RestartsByEviction {
		return d.end(v1alpha1.PhaseFailed, v1alpha1.ReasonRolloutFailed, "the Rollout has not replaced its Pods: "+rolloutMessage(d.facts))
	}
	if d.RolloutFailed {
		return d.end(v1alpha1.PhaseFailed, v1alpha1.ReasonRolloutFailed,
			"the Deployment exceeded its progress deadline: "+rolloutMessage(d.facts))
	}
	return d.end(v1alpha1.PhaseFailed, v1alpha1.ReasonRolloutDeadlineExceeded,
		fmt.Sprintf("the rollout has made no progress for %s (the policy's rolloutDeadline): %s",
			d.facts.Policy.RolloutDeadline(), rolloutMessage(d.facts)))
}

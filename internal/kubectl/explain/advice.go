package explain

import (
	"cmp"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

const waitAdvice = "wait; to follow the progress, run: kubectl kick wait WORKLOAD"

// adviceByReason holds the advice for the reasons that need more than the general advice of their state.
var adviceByReason = map[string]string{
	v1alpha1.ReasonPolicySuspended:           "set spec.suspend: false in the policy when restarts may continue",
	v1alpha1.ReasonOutsideSchedule:           "wait, or bypass the windows with: kubectl kick restart WORKLOAD --override",
	v1alpha1.ReasonNeverOpens:                "change the windows, or bypass them with: kubectl kick restart WORKLOAD --override",
	v1alpha1.ReasonPaused:                    "run: kubectl rollout resume WORKLOAD",
	v1alpha1.ReasonAwaitingManualReplacement: "delete the old Pods, because KICK never deletes a Pod",
	v1alpha1.ReasonReleaseInProgress:         "promote the release, or restart all Pods with: kubectl kick restart WORKLOAD",
	v1alpha1.ReasonOwnerSuspended:            "resume the Argo CD or Flux object that deploys the workload",
	v1alpha1.ReasonOutOfSync:                 "sync or fix the Argo CD or Flux object that deploys the workload",
	v1alpha1.ReasonDisruptionBudget:          "check that the missing Pods of the PodDisruptionBudget come back, and fix them if not",
	v1alpha1.ReasonAwaitingCopy:              "give the canary's copy of the Secret or ConfigMap the same content",
	v1alpha1.ReasonAwaitingCanary:            "see how the canary is doing, or ask a user who may run: kubectl kick status -A",
	v1alpha1.ReasonDryRun:                    "set spec.dryRun: false in the policy if you want the restart",
	v1alpha1.ReasonSyncInProgress:            "check in Argo CD or Flux that the sync goes on; KICK restarts the workload after it",
	v1alpha1.ReasonOwnerDeleting:             "check in Argo CD or Flux that the deletion goes on",
	v1alpha1.ReasonRestartLoop:               "if you made these changes, run: kubectl kick restart WORKLOAD; otherwise stop the writer",
	v1alpha1.ReasonCanaryFailed:              "fix the change or the canary",
	v1alpha1.ReasonPodsCrashing:              "read the logs of the new Pods; if the change is the cause, fix the Secret or ConfigMap",
}

// generalAdvice says "wait" only where time alone ends the state.
func generalAdvice(reason string) string {
	if requeststatus.TimeEnds(reason) {
		return waitAdvice
	}
	return fixAdvice(reason)
}

func fixAdvice(reason string) string {
	return "fix the cause; see " + text.ManualPage("reasons.md") + " for " + reason
}

// advice is empty if the state has no advice of its own.
func (r Report) advice() string {
	if r.block.Reason != "" {
		return r.gateAdvice()
	}
	reason := r.Decision.Reason
	followsRollout := requeststatus.TimeEnds(reason) || reason == v1alpha1.ReasonPodsCrashing
	switch {
	case r.restartQueued:
		return "see above for what the next restart waits for"
	case followsRollout && r.troubledPod != nil:
		return r.podAdvice()
	case followsRollout && r.releasing:
		return "check that the release goes on: kubectl describe WORKLOAD"
	case reason != v1alpha1.ReasonAwaitingManualReplacement, r.replacement.MayDeletePods():
		return adviceByReason[reason]
	case len(r.replacement.UnreadyOldPods) > 0:
		return "delete " + textutil.JoinShort(r.replacement.UnreadyOldPods) + " now, and keep the ready Pods until all new Pods are ready"
	default:
		return "keep the ready Pods while you wait for these Pods, and then run this command again; " +
			"if a new Pod fails, read its logs, and fix the cause"
	}
}

func (r Report) podAdvice() string {
	pod := "pod/" + r.troubledPod.Name + " -n " + r.Namespace
	if r.troubledPod.StartedAt.IsZero() {
		return "find out why a new Pod does not start: kubectl describe " + pod
	}
	return "read the logs of a new Pod: kubectl logs " + pod + " --all-containers"
}

// gateAdvice looks past a wait that time ends, if a later check needs the user. A canary usually waits for the same time.
func (r Report) gateAdvice() string {
	reason := r.block.Reason
	later := slices.IndexFunc(r.Gate, func(check GateCheck) bool {
		return !check.Passed && !requeststatus.TimeEnds(check.Reason) && check.Reason != v1alpha1.ReasonAwaitingCanary
	})
	switch {
	case reason == v1alpha1.ReasonAwaitingCanary && r.block.Canary != "" && r.block.CanaryUID == "":
		return "see how the canary is doing: kubectl kick explain " + r.block.Canary + " -n " + r.Namespace
	case reason == v1alpha1.ReasonCanaryFailed && r.block.OffersProceed:
		return adviceByReason[reason] + ", or continue anyway with the kubectl kick proceed command above"
	case requeststatus.TimeEnds(reason) && later >= 0:
		reason = r.Gate[later].Reason
	}
	return cmp.Or(adviceByReason[reason], generalAdvice(reason))
}

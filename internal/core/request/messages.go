package request

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Messages about a stamp that was removed. Each has a placeholder for the likely remover.
const (
	stampRemovedFormat         = "%s, and KICK sets it again if Pods are still stale; %s"
	stampRemovedTooOftenFormat = "%s %d times, so KICK has stopped trying until the next change or kubectl kick restart; %s"
	rolledBackFormat           = "the restart was rolled back before it finished, by kubectl rollout undo or a tool, " +
		"so some Pods were left stale; KICK tries again at the next change, or when you run kubectl kick restart; %s"
)

// Messages about the Pods of an incomplete rollout. Each says what is the case, has a placeholder for the state of that rollout, and ends
// with what to do.
const (
	notBegunFormat = "the rollout has not begun; %s; " +
		"check that the workload's controller runs, and that no quota refuses the new revision"
	cannotStartFormat = "the new Pods of the restart cannot start; %s; fix the cause, and the restart continues"
	stillDownFormat   = "Pod %s was down before the restart, and blocks it; %s; fix Pod %[1]s, and the restart continues"
	// undoAdvice is only for somebody else's rollout.
	undoAdvice           = "fix the workload or run kubectl rollout undo, and KICK then restarts the Pods that are still stale"
	rolloutBlockedFormat = "no Pod of the current rollout has started, and a restart cannot fix that; %s; " + undoAdvice
	rolloutStuckFormat   = "the current rollout is stuck, and its Pods already have the change; %s; " + undoAdvice
	podsRefusedFormat    = "the API server refuses the new Pods; %s; " +
		"raise the quota or remove the other cause, and the rollout continues when the workload's controller tries again"
	podsCrashingFormat = "the new Pods are crashing after the restart; %s; " +
		"if the new value is the cause, fix the Secret or ConfigMap and KICK restarts the workload again"
	blockedByPodFormat = "the workload's controller does not replace any Pod while Pod %s is not ready; %s; " +
		"delete Pod %[1]s to let the rollout continue"
)

// maxRolloutMessage leaves room for the advice in a message.
const maxRolloutMessage = 700

// Messages about a change that may fix the new Pods. Each has a placeholder for the message of the gate.
const (
	fixWaitingFormat = "the new Pods are crashing after the restart; a newer change may fix them, but its restart has to wait: %s"
	fixBlockedFormat = "a new Pod is not becoming ready; a newer change may fix it, but its restart is blocked: %s"
)

// blockerMessage says why the rollout cannot continue, and what to do. It advises no undo of KICK's own restart, which would end it.
func (d decision) blockerMessage() string {
	state := rolloutMessage(d.facts)
	switch blocker := d.Blocker; {
	case blocker.Pod != "":
		return fmt.Sprintf(blockedByPodFormat, blocker.Pod, state)
	case blocker.StillDown != "":
		return fmt.Sprintf(stillDownFormat, blocker.StillDown, state)
	case blocker.PodsRefused:
		return fmt.Sprintf(podsRefusedFormat, state)
	case blocker.NotBegun:
		return fmt.Sprintf(notBegunFormat, state)
	case d.Situation != assess.OtherRolloutBlocked:
		return fmt.Sprintf(cannotStartFormat, state)
	case !blocker.CannotStart && len(d.RequiredResults().NotInTemplate().NotInPods()) == 0:
		return fmt.Sprintf(rolloutStuckFormat, state)
	default:
		return fmt.Sprintf(rolloutBlockedFormat, state)
	}
}

// soakOverdueFormat takes a Pod and what it fails to do.
const soakOverdueFormat = "Pod %s of this canary does not %s, so the workloads that wait for it " +
	"do not restart; fix the cause, and delete the Pod unless it recovers, because the update strategy is OnDelete"

// soakCannotStartFormat takes a Pod.
const soakCannotStartFormat = "the old Pod %s of this canary is still terminating, so no new Pod has started and the workloads that " +
	"wait for the canary do not restart; check the Pod's node and finalizers"

// deployToolAdvice is for a tool whose manifest shows no cause. Ignoring the annotation does not help against a tool that replaces the
// workload.
const deployToolAdvice = "if a deployment tool removed the restartedAt annotation, stop the tool from replacing the workload " +
	"(Replace=true, force) and remove any empty annotations: key from the Pod template in the manifest; if that does not help, " +
	"configure the tool to ignore the annotation (Argo CD: ignoreDifferences, Terraform: ignore_changes)"

// operatorAdviceFormat is for a workload whose manifest an operator writes.
const operatorAdviceFormat = "%s owns the workload, and its operator may reset the Pod template; " +
	"restart the workload through that operator and exclude it from the policy, " +
	"or set discovery.generatedSources: Ignore if the operator reloads its own Secrets and ConfigMaps"

// restartAtAdvice is for an Argo Rollout.
const restartAtAdvice = "if a deployment tool did, remove spec.restartAt from the manifest, and stop the tool from replacing the Rollout"

// removalMessage says which field was removed.
func removalMessage(facts *assess.Facts) string {
	if facts.Rollout.RestartsByEviction {
		return "KICK's restart time was removed from the Rollout's spec.restartAt"
	}
	return "the annotation " + v1alpha1.RestartedAtAnnotation + " was removed from the Pod template"
}

// removalCause names the likely remover of the stamp, with the cause and the fix as far as the manifest shows them.
func removalCause(facts *assess.Facts, stamp string) string {
	advice := cmp.Or(facts.ManifestConflict.String(), deployToolAdvice)
	writer := removerMessage(facts.Writes, stamp)
	if facts.Rollout.RestartsByEviction { // Its controller writes the Rollout after the remover, so the last writer proves nothing.
		writer = "the API server does not record who removed it"
		advice = restartAtAdvice
	}
	if facts.Owner != "" {
		advice = fmt.Sprintf(operatorAdviceFormat, facts.Owner)
	}
	return writer + "; " + advice
}

// rolloutMessage describes the progress of a rollout and what is known to block it.
func rolloutMessage(facts *assess.Facts) string {
	parts := []string{facts.Rollout.Message}
	if summary := facts.PodSummary; summary.NodesForbidden != "" {
		parts = append(parts, "the Pods' nodes were not checked: "+summary.NodesForbidden)
	} else if len(summary.NotReadyNodes) > 0 {
		parts = append(parts, "nodes that are not ready: "+textutil.JoinShort(summary.NotReadyNodes))
	}
	if facts.Diagnosis.Text != "" {
		parts = append(parts, facts.Diagnosis.Text)
	}
	return textutil.Truncate(strings.Join(parts, "; "), maxRolloutMessage)
}

func withdrawnMessage(user string) string {
	return fmt.Sprintf("the manual restart that %s requested was withdrawn", user)
}

// removerMessage names the likely remover of the stamp. managedFields do not show who removed a field, only who has set fields since.
func removerMessage(writes []rollout.ManagerWrite, stamp string) string {
	since := lastFieldManager(writes, requeststatus.StampTime(stamp).Truncate(time.Second))
	if since != "" {
		return "after the restart, the workload was modified by " + since
	}
	const unknown = "the API server does not record who modified the workload after the restart"
	if before := lastFieldManager(writes, time.Time{}); before != "" {
		return unknown + "; before the restart, it was last modified by " + before
	}
	return unknown
}

// lastFieldManager returns the last field manager that wrote at or after a time, empty for none. It prefers managers of the Pod template.
func lastFieldManager(writes []rollout.ManagerWrite, after time.Time) string {
	var last rollout.ManagerWrite
	for _, write := range writes {
		moreLikely := write.OwnsTemplate
		if write.OwnsTemplate == last.OwnsTemplate {
			moreLikely = write.At.After(last.At)
		}
		if !write.At.Before(after) && moreLikely {
			last = write
		}
	}
	return last.Manager
}

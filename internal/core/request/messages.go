package request

import (
	"cmp"
	"fmt"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// undoAdvice is only for somebody else's rollout.
const undoAdvice = "fix the workload or run kubectl rollout undo, and KICK then restarts the Pods that are still stale"

// maxRolloutMessage leaves room for the advice in a message.
const maxRolloutMessage = 700

// blockerMessage says why the rollout cannot continue, and what to do. It advises no undo of KICK's own restart, which would end it.
func (d decision) blockerMessage() string {
	state := rolloutMessage(d.facts)
	switch blocker := d.Blocker; {
	case blocker.Pod != "":
		return textutil.JoinParts("the workload's controller does not replace any Pod while Pod "+blocker.Pod+" is not ready", state,
			"delete Pod "+blocker.Pod+" to let the rollout continue")
	case blocker.StillDown != "":
		return textutil.JoinParts("Pod "+blocker.StillDown+" was down before the restart, and blocks it", state,
			"fix Pod "+blocker.StillDown+", and the restart continues")
	case blocker.PodsRefused:
		return textutil.JoinParts("the API server refuses the new Pods", state,
			"raise the quota or remove the other cause, and the rollout continues when the workload's controller tries again")
	case blocker.NotBegun:
		return textutil.JoinParts("the rollout has not begun", state,
			"check that the workload's controller runs, and that no quota refuses the new revision")
	case d.Situation != assess.OtherRolloutBlocked:
		return textutil.JoinParts("the new Pods of the restart cannot start", state, "fix the cause, and the restart continues")
	case !blocker.CannotStart && len(d.RequiredResults().NotInTemplate().NotInPods()) == 0:
		return textutil.JoinParts("the current rollout is stuck, and its Pods already have the change", state, undoAdvice)
	default:
		return textutil.JoinParts("no Pod of the current rollout has started, and a restart cannot fix that", state, undoAdvice)
	}
}

const podsCrashing = "the new Pods are crashing after the restart"

func podsCrashingMessage(facts *assess.Facts) string {
	return textutil.JoinParts(podsCrashing, rolloutMessage(facts),
		"if the new value is the cause, fix the Secret or ConfigMap and KICK restarts the workload again")
}

func (d decision) stampRemovedMessage() string {
	return textutil.JoinParts(removalMessage(d.facts)+", and KICK sets it again if Pods are still stale",
		removalCause(d.facts, d.Restart.Stamp))
}

func (d decision) stampRemovedTooOftenMessage(attempts int32) string {
	return textutil.JoinParts(fmt.Sprintf("%s %d times, so KICK has stopped trying until the next change or kubectl kick restart",
		removalMessage(d.facts), attempts), removalCause(d.facts, d.Restart.Stamp))
}

func (d decision) rolledBackMessage() string {
	return textutil.JoinParts("the restart was rolled back before it finished, by kubectl rollout undo or a tool, so some Pods were "+
		"left stale", "KICK tries again at the next change, or when you run kubectl kick restart", removalCause(d.facts, d.Restart.Stamp))
}

// deployToolAdvice is for a tool whose manifest shows no cause. Ignoring the annotation does not help against a tool that replaces the
// workload.
var deployToolAdvice = textutil.JoinParts(
	"if a deployment tool removed the restartedAt annotation, stop the tool from replacing the workload (Replace=true, force) and "+
		"remove any empty annotations: key from the Pod template in the manifest",
	"if that does not help, configure the tool to ignore the annotation (Argo CD: ignoreDifferences, Terraform: ignore_changes)")

// operatorAdvice is for a workload whose manifest an operator writes.
const operatorAdvice = "restart the workload through that operator and exclude it from the policy, " +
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
		advice = textutil.JoinParts(facts.Owner+" owns the workload, and its operator may reset the Pod template", operatorAdvice)
	}
	return textutil.JoinParts(writer, advice)
}

// rolloutMessage describes the progress of a rollout and what is known to block it.
func rolloutMessage(facts *assess.Facts) string {
	parts := []string{facts.Rollout.Message}
	if nodes := facts.NotReadyNodes(); len(nodes) > 0 {
		parts = append(parts, "nodes that are not ready: "+textutil.JoinShort(nodes))
	} else if facts.Nodes.Forbidden != "" {
		parts = append(parts, "the Pods' nodes were not checked: "+facts.Nodes.Forbidden)
	}
	if facts.Diagnosis.Text != "" {
		parts = append(parts, facts.Diagnosis.Text)
	}
	return textutil.Truncate(textutil.JoinParts(parts...), maxRolloutMessage)
}

func withdrawnMessage(user string) string {
	return fmt.Sprintf("the manual restart that %s requested was withdrawn", textutil.OnePart(user))
}

// removerMessage names the likely remover of the stamp. managedFields do not show who removed a field, only who has set fields since.
func removerMessage(writes []rollout.ManagerWrite, stamp string) string {
	since := lastFieldManager(writes, requeststatus.StampTime(stamp).Truncate(time.Second))
	if since != "" {
		return "after the restart, the workload was modified by " + since
	}
	const unknown = "the API server does not record who modified the workload after the restart"
	if before := lastFieldManager(writes, time.Time{}); before != "" {
		return textutil.JoinParts(unknown, "before the restart, it was last modified by "+before)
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

func displayNames(changes freshness.Changes) (names []string) {
	for _, source := range changes.NewestFirst() {
		names = append(names, source.DisplayName())
	}
	return names
}

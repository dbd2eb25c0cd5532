package request

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// maxRolloutMessage leaves room for the advice in a message.
const maxRolloutMessage = 700

// awaitBlocker says why the rollout cannot continue, and what to do. It advises no undo of KICK's own restart, which would end it.
func (d decision) awaitBlocker(phase v1alpha1.Phase) Step {
	steps := advice.Say("fix the workload, and KICK then restarts the Pods that are still stale")
	if !d.facts.Rollout.HasReleases {
		steps = append(steps, advice.Undo.On(d.target(), "to go back to the previous revision")...)
	}
	switch blocker := d.Blocker; {
	case blocker.Pod != "":
		step := "delete Pod " + blocker.Pod + " to let the rollout continue"
		if slices.ContainsFunc(d.facts.Pods, func(pod freshness.Pod) bool { return pod.Name == blocker.Pod && pod.CannotStart }) {
			step = "first fix in the Pod template what keeps that Pod from starting, such as its image, and then " + step
		}
		return d.blocked(phase, "the workload's controller does not replace any Pod while Pod "+blocker.Pod+" is not ready",
			advice.Say(step))
	case blocker.StillDown != "":
		return d.blocked(phase, "Pod "+blocker.StillDown+" was down before the restart, and blocks it",
			advice.Say("fix Pod "+blocker.StillDown+", and the restart continues"))
	case blocker.PodsRefused:
		return d.blocked(phase, "the API server refuses the new Pods",
			advice.Say("raise the quota or remove the other cause, and the rollout continues when the workload's controller tries again"))
	case blocker.NotBegun:
		return d.blocked(phase, "the rollout has not begun",
			advice.Say("check that the workload's controller runs, and that no quota refuses the new revision"))
	case d.Situation != assess.OtherRolloutBlocked:
		return d.blocked(phase, "the new Pods of the restart cannot start", requeststatus.RolloutBlocked.Row().Advice(d.target()))
	case !blocker.CannotStart && len(d.RequiredResults().NotInTemplate().NotInPods()) == 0:
		return d.blocked(phase, "the current rollout is stuck, and its Pods already have the change", steps)
	default:
		return d.blocked(phase, "no Pod of the current rollout has started, and a restart cannot fix that", steps)
	}
}

func (d decision) blocked(phase v1alpha1.Phase, cause string, steps advice.Steps) Step {
	return d.advise(phase, v1alpha1.ReasonRolloutBlocked, textutil.JoinParts(cause, rolloutMessage(d.facts)), steps)
}

const podsCrashing = "the new Pods are crashing after the restart"

func (d decision) stampRemovedMessage() string {
	return textutil.JoinParts(removalMessage(d.facts)+", and KICK sets it again if Pods are still stale",
		removalCause(d.facts, d.Restart.Stamp))
}

func (d decision) stampRemovedTooOftenMessage(attempts int32) string {
	return d.withRetry(fmt.Sprintf("%s %d times, so KICK has stopped trying until the next change", removalMessage(d.facts), attempts))
}

func (d decision) rolledBackMessage() string {
	return d.withRetry("the restart was rolled back before it finished, by a user or a tool, so some Pods stay stale until the next change")
}

func (d decision) withRetry(cause string) string {
	return withAdvice(textutil.JoinParts(cause, removalCause(d.facts, d.Restart.Stamp)), advice.Restart.On(d.target(), "to retry"))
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
	}
	parts = append(parts, facts.Diagnosis.Text)
	if len(facts.NotReadyNodes()) == 0 && facts.Nodes.Forbidden != "" {
		parts = append(parts, "the Pods' nodes were not checked: "+facts.Nodes.Forbidden)
	}
	return textutil.Truncate(textutil.JoinParts(parts...), maxRolloutMessage)
}

func withdrawnMessage(user string) string {
	return fmt.Sprintf("the manual restart that %s requested was withdrawn", textutil.OnePart(user))
}

// removerMessage names the likely remover of the stamp. managedFields do not show who removed a field, only who has set fields since.
func removerMessage(writes []rollout.ManagerWrite, stamp string) string {
	since := lastFieldManager(writes, requeststatus.ParseRFC3339(stamp).Truncate(time.Second))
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

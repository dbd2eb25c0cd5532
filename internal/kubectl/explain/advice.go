package explain

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// run advises a command for the workload.
func (r Report) run(action advice.Action, purpose string) advice.Steps {
	return action.On(advice.In(r.Namespace, r.Workload), purpose)
}

// advice is that of the decision, or else that of its reason. It adds where to look at a rollout in trouble, or how to follow a wait.
func (r Report) advice(reason string) advice.Steps {
	row := requeststatus.RowOf(reason)
	steps := r.step.Advice
	if steps == nil {
		steps = row.Advice(advice.In(r.Namespace, r.Workload))
	}
	toItself := r.run(advice.Explain, advice.CheckFirst)[0]
	steps = slices.DeleteFunc(slices.Clone(steps), func(step advice.Step) bool { return step == toItself })
	followsRollout := row.EndsWithTime || reason == v1alpha1.ReasonPodsCrashing
	switch {
	case r.replacement != nil && reason == v1alpha1.ReasonDryRun:
		return r.inDryRun(steps)
	case r.replacement != nil:
		return r.replacement
	case r.step.Block == nil && row.Action == advice.Restart && r.unreadyBlocksRestart:
		pod := advice.In(r.Namespace, "pod/"+r.troubledPod.Name)
		return append(steps[:1:1], advice.Delete.On(pod, "no restart replaces a Pod while this one is not ready, so to retry")...)
	case r.step.Block != nil && len(steps) == 1 && r.step.Block.Row().EndsWithTime && len(r.step.Block.Later) == 0:
		return append(steps, r.run(advice.Wait, followProgress)...)
	case r.step.Block != nil:
		return steps
	case r.restartQueued:
		return advice.Say("see above for what the next restart waits for")
	case r.troubledPod != nil && reason == v1alpha1.ReasonRolloutDeadlineExceeded:
		return slices.Concat(r.podAdvice(), advice.Say(fixValue), steps)
	case r.troubledPod != nil && reason == v1alpha1.ReasonAwaitingManualReplacement:
		return slices.Concat(steps, r.podAdvice(), advice.Say(fixValue))
	case followsRollout && r.troubledPod != nil:
		return append(r.podAdvice(), r.step.Advice...)
	case followsRollout && r.releasing:
		return r.run(advice.Describe, "to check that the release goes on")
	case row.EndsWithTime && len(steps) == 1:
		return append(steps, r.run(advice.Wait, followProgress)...)
	default:
		return steps
	}
}

// inDryRun combines the step that ends a dry run with the advice to restart without KICK, or with the way out that replaces it.
func (r Report) inDryRun(end advice.Steps) advice.Steps {
	if replacesPods(r.replacement) {
		return slices.Concat(end, advice.Say("or do without KICK:"), r.replacement)
	}
	return slices.Concat(r.replacement, end.For("after that"))
}

const (
	followProgress = "to follow the progress"
	fixValue       = "if a value is the cause, fix the Secret or ConfigMap"
)

func (r Report) podAdvice() advice.Steps {
	pod := advice.In(r.Namespace, "pod/"+r.troubledPod.Name)
	if r.troubledPod.StartedAt.IsZero() {
		return advice.Describe.On(pod, "to find out why a new Pod does not start")
	}
	return advice.Logs.On(pod, "to read the logs of a new Pod")
}

package explain

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/kubectl/replacement"
)

// ToReplace gives another command the advice that explain would give.
func (in Input) ToReplace(method replacement.Method) advice.Steps {
	return replacement.Advise(in.forReplacement(request.Explain(in.Status(), in.Facts, in.Settings, in.Now)), method)
}

func (in Input) forReplacement(explanation request.Explanation) replacement.Input {
	return replacement.Input{
		Kind: in.Kind, Facts: &in.Facts, Explanation: explanation, Others: in.Others, FailingPods: in.FailingPods,
		SpecUnobserved:  in.SpecUnobserved,
		LedgerForbidden: in.LedgerForbidden || in.ChangesFromRequest || in.ChangesFromKICK,
		SourceForbidden: in.SourceForbidden, PodsForbidden: in.PodsForbidden, PoliciesForbidden: len(in.ForbiddenPolicyReads) > 0,
	}
}

// replacementAdvice is nil unless the stale Pods wait for a user to replace them.
func (in Input) replacementAdvice(explanation request.Explanation, decision Decision) advice.Steps {
	state := in.Facts.Rollout
	var method replacement.Method
	switch ended := decision.Action == ActionNothing && decision.Phase != string(v1alpha1.PhaseFailed); {
	case decision.Reason == v1alpha1.ReasonPaused:
		method = replacement.Resume
	case decision.Reason == v1alpha1.ReasonOwnPodsStale, decision.Reason == v1alpha1.ReasonDryRun && state.OnDelete:
		method = replacement.DeletePods
	case explanation.Situation == assess.AwaitingReplacement && explanation.Replacement.MayDeletePods():
		method = replacement.DeletePods
	case decision.Reason == v1alpha1.ReasonDryRun:
		method = replacement.RestartDirectly
	case ended && len(explanation.Unverified.ReferencedPods) > 0:
		method = replacement.DeleteReferencedPods
	case ended && state.Partitioned && len(explanation.StaleChanges()) > 0:
		method = replacement.LowerPartition
	default:
		return nil
	}
	return replacement.Advise(in.forReplacement(explanation), method)
}

func replacesPods(steps advice.Steps) bool {
	return slices.ContainsFunc(steps, func(step advice.Step) bool { return step.Action.ReplacesPods })
}

// withFailures warns first if Pods already fail with what a restart would deliver. Any way past a block leads to that restart.
func (r Report) withFailures(steps advice.Steps) advice.Steps {
	first := slices.IndexFunc(steps, func(step advice.Step) bool { return step.Action.Verb == advice.Restart.Verb })
	if r.step.Block != nil {
		first = 0
	}
	if first < 0 || r.failures == nil {
		return steps
	}
	isRepeated := func(step advice.Step) bool { return slices.Contains(r.failures, step) }
	rest := slices.DeleteFunc(slices.Clone(steps[first:]), isRepeated)
	if r.step.Block != nil && r.step.Block.Row().EndsWithTime && !r.Down { // Mere waiting would roll the value out.
		rest = append(advice.Say(fixValue+" before KICK restarts the workload"), rest.For("otherwise")...)
	}
	return slices.Concat(steps[:first], r.failures, rest)
}

// beforeManaging adds the warnings to a step that lets KICK restart a workload without a policy.
func (in Input) beforeManaging(step string) advice.Steps {
	return replacement.Unmanaged{
		Namespace: in.Namespace, Kind: in.Kind, Name: in.Name, State: in.Facts.Rollout, Pods: in.Facts.Pods,
		Changes: in.LastWrites, FailingPods: in.FailingPods, Now: in.Now,
	}.Before(advice.Say(step))
}

// withPause adds to the advice for an override that it would restart nothing yet.
func withPause(steps advice.Steps, paused bool) advice.Steps {
	override := slices.IndexFunc(steps, func(step advice.Step) bool { return step.Action.Overrides() })
	if !paused || override < 0 {
		return steps
	}
	return slices.Insert(slices.Clone(steps), override, advice.Step{Text: "the workload is also paused, and no override bypasses that"})
}

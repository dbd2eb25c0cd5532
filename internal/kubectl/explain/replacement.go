package explain

import (
	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/kubectl/replacement"
)

// ToReplace gives another command the advice that explain would give.
func (in Input) ToReplace(method replacement.Method) advice.Steps {
	return in.toReplace(request.Explain(in.Status(), in.Facts, in.Settings, in.Now), method)
}

func (in Input) toReplace(explanation request.Explanation, method replacement.Method) advice.Steps {
	return replacement.Advise(replacement.Input{
		Kind: in.Kind, Facts: &in.Facts, Explanation: explanation,
		LedgerForbidden: in.LedgerForbidden || in.ChangesFromRequest || in.ChangesFromKICK,
		SourceForbidden: in.SourceForbidden, PodsForbidden: in.PodsForbidden, PoliciesForbidden: len(in.ForbiddenPolicyReads) > 0,
	}, method)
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
	steps := in.toReplace(explanation, method)
	if given := steps[len(steps)-1].Action.ReplacesPods; given && state.OnDelete {
		steps = append(steps, advice.Say("take one old Pod at a time, and go on once its replacement is ready")...)
	}
	return steps
}

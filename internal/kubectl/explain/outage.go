package explain

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// withOutage says first that a workload is down, unless it is known that no policy selects it. It then advises neither a wait for the gate
// nor "nothing".
func (r Report) withOutage(answer Answer) Answer {
	if unmanaged := len(r.Policies) == 0 && !r.PoliciesForbidden; unmanaged || !r.Down {
		return answer
	}
	answer.State = "is down, and " + answer.State
	why := "the workload has no working Pod"
	if pod := r.troubledPod; pod != nil && !pod.NotReady {
		why = textutil.JoinParts(why, "Pod "+pod.Name+" is ready now, but crashed after a short run")
	}
	answer.Why = textutil.JoinParts(why, answer.Why)
	idle := r.Decision.Action == ActionNothing && r.Decision.Phase != string(v1alpha1.PhaseFailed)
	switch {
	case r.Problem != "":
	case r.outageAdvice != nil && r.step.Block.Row().EndsWithTime:
		answer.ToDo = r.outageAdvice
	case r.outageAdvice != nil:
		answer.ToDo = slices.Concat(advice.Say(r.step.Block.Row().Advice(advice.Target{})[0].Text), r.outageAdvice)
	case idle && !r.sourceMissing && r.replacement == nil:
		look := r.run(advice.Events, "to find out why")
		if r.troubledPod != nil {
			look = r.podAdvice()
		}
		answer.ToDo = slices.Concat(look, advice.Say(fixValue))
	}
	if r.Problem == "" && r.podToDelete != "" {
		pod := advice.In(r.Namespace, "pod/"+r.podToDelete)
		deletion := advice.Delete.On(pod, "or, to replace only this failing Pod by one with the current values")
		answer.ToDo = slices.Concat(answer.ToDo, deletion)
	}
	return answer
}

// podThatTheChangeMayFix is the way out of an outage for a user who may not override. It is empty unless a new Pod can start.
func (r Report) podThatTheChangeMayFix(explanation request.Explanation) string {
	cannotStart := func(block *gate.Block) bool {
		return block.Wait == requeststatus.MissingSource || block.Wait == requeststatus.PodSecurity
	}
	endsSoon := r.step.Block.EndsSoon() && len(r.step.Block.Later) == 0
	if r.troubledPod == nil || endsSoon || slices.ContainsFunc(r.step.Block.All(), cannotStart) {
		return ""
	}
	lacksChange := explanation.RequiredResults().OfValues().AnyPod(func(pod freshness.PodResult) bool {
		return pod.Name == r.troubledPod.Name && pod.Reason == freshness.ScheduledBeforeChange
	})
	if !lacksChange {
		return ""
	}
	return r.troubledPod.Name
}

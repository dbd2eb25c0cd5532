package request

import (
	"cmp"
	"maps"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/podreport"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Explanation is a decision with its reasons.
type Explanation struct {
	podreport.Report
	// Step is what Next decides on the same facts.
	Step Step
	// Gate holds the result of each check, and GateInput the input of the checks.
	Gate      []gate.CheckResult
	GateInput gate.Input

	decision decision
}

// Explain decides as Next does, and says why. The status is nil for a workload without a request. The facts have to be complete: live
// workload, snapshot and concurrency, whether or not the decision asks for them.
func Explain(status *v1alpha1.KickRequestStatus, facts assess.Facts, settings Settings, now time.Time) Explanation {
	a := assess.Of(status, &facts, now)
	d := decision{&a, cmp.Or(status, &v1alpha1.KickRequestStatus{}), &facts, settings, now}
	explanation := Explanation{Report: podreport.From(a, status, &facts, now), Step: d.step()}
	d.Assessment = &explanation.Assessment
	explanation.decision = d
	explanation.GateInput = restartOf(d).gateInput()
	explanation.Gate = gate.RunChecks(explanation.GateInput)
	looksOpen := explanation.Step.Block == nil || explanation.Step.Block.EndsSoon()
	if a.Situation == assess.RestartDuringRollout && looksOpen && explanation.GateInput.OnlyManagerKnows() {
		explanation.Step = Step{Status: *d.before} // During a rollout, only the message shows what blocks the next restart.
	}
	return explanation
}

// ReplacementInput is the input of the gate for Pods that a user replaces. A new Pod gets every change that some Pod lacks, whatever
// KICK's restart covers, and whatever a manual restart bypasses.
func (e Explanation) ReplacementInput() gate.Input {
	assessment := e.Assessment
	assessment.Manual = nil
	lacking := e.RequiredResults().Unproven().Changes().Merge(e.ChangesToDeliver)
	maps.DeleteFunc(lacking, func(source sourceref.Source, _ time.Time) bool { return source.Kind == v1alpha1.Manual })
	assessment.ChangesToDeliver = lacking
	e.decision.Assessment = &assessment
	r := restartOf(e.decision)
	input := r.gateInput()
	input.Stale = true
	input.Canaries.SeenFailing = r.facts.Peers.Failing(r.canaryInput())
	return input
}

// Package replacement is the one place that advises a user to replace the ready Pods of a workload. No check of the gate stops such a
// step, so Advise runs the checks when the user asks. Text that is stored, or written without these facts, sends the user to explain.
// The linter refuses this advice in other packages.
package replacement

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Method is a way to replace Pods.
type Method int

// The methods. The zero value is none.
const (
	// DeletePods is for OnDelete, and for the own Pods of a Deployment behind a workloadRef.
	DeletePods Method = iota + 1
	// DeleteReferencedPods is for the Argo Rollout that refers to such a Deployment.
	DeleteReferencedPods
	LowerPartition
	// RestartDirectly restarts without KICK.
	RestartDirectly
	Resume
	// ResumeAndRequest also requests a restart by KICK.
	ResumeAndRequest
)

var awaited = map[Method]string{
	DeletePods:       "somebody has to delete the old Pods",
	LowerPartition:   "somebody has to lower the partition",
	RestartDirectly:  "somebody has to restart the workload",
	Resume:           "somebody has to resume the Deployment",
	ResumeAndRequest: "somebody has to resume the Deployment, and request a restart",
}

// Pointer says what is awaited, and sends the user to explain. It is for a caller that lacks the facts for Advise.
func (m Method) Pointer(target advice.Target) advice.Steps {
	return append(advice.Say(awaited[m]), advice.Explain.On(target, advice.CheckFirst)...)
}

func (m Method) resumes() bool { return m == Resume || m == ResumeAndRequest }

// Input holds the facts that explain gathers.
type Input struct {
	Kind        v1alpha1.WorkloadKind
	Facts       *assess.Facts
	Explanation request.Explanation
	// Others are the stalled requests of the other workloads in the namespace.
	Others []*v1alpha1.KickRequest
	// FailingPods are those of the whole namespace.
	FailingPods []freshness.Pod
	// SpecUnobserved is true until the workload's controller has observed the current spec. Its revision is unknown until then.
	SpecUnobserved bool
	// LedgerForbidden, SourceForbidden, PodsForbidden and PoliciesForbidden say what the user may not read.
	LedgerForbidden, SourceForbidden, PodsForbidden, PoliciesForbidden bool
}

// Advise first names whatever speaks against a method, and what the user cannot check. It then gives the step, unless new Pods are known
// to fail. In that case it gives the way out.
func Advise(in Input, method Method) advice.Steps {
	input := in.Explanation.ReplacementInput()
	pods := in.Facts.RolloutAt(input.Now)
	step := method.step(in)
	if method.resumes() && in.Facts.Revision != nil && pods.AllPodsNew() { // The template is unchanged, so only KICK will replace Pods.
		step[0].Action.ReplacesPods = false
		return append(Failures(in), step...)
	}
	var warnings, wayOut advice.Steps
	for _, found := range objections(in, input, method) {
		warnings = append(warnings, found.warning())
		wayOut = append(wayOut, found.wayOut...)
	}
	switch {
	case wayOut != nil && in.Facts.Rollout.Down():
		return append(warnings, slices.Compact(wayOut)...)
	case wayOut != nil:
		return slices.Concat(advice.Say("keep the ready Pods for now"), warnings, slices.Compact(wayOut))
	case warnings != nil:
		step = step.For("only if you accept that")
	}
	return slices.Concat(warnings, unchecked(in, input, warnings), step, caution(in.Kind, in.Facts.Rollout, len(in.Facts.Pods)))
}

// caution is for a replacement in which no rolling update keeps a ready Pod. That also deploys any change of the Pod template.
func caution(kind v1alpha1.WorkloadKind, state rollout.State, pods int) advice.Steps {
	var text string
	switch byUser := state.OnDelete || state.Partitioned; {
	case !workload.BuiltIn(kind), state.Down():
		return nil
	case byUser && pods > 1:
		text = "take one old Pod at a time, and go on once its replacement is ready"
	case byUser:
		text = "it has only one Pod, so it is down until the replacement is ready"
	case !state.Surges && state.MinAvailable == 0:
		text = "the rollout keeps no old Pod, so the workload is down until a new one is ready"
	default:
		return nil
	}
	return advice.Steps{{Text: "a new Pod gets the current template and values, and may fail", Caution: true}, {Text: text, Caution: true}}
}

func (m Method) step(in Input) advice.Steps {
	facts := in.Facts
	target := advice.In(facts.Namespace, facts.Target)
	switch m {
	case DeletePods:
		if in.Explanation.TemplateUsedElsewhere {
			return deleteOwnPods(facts.Namespace, facts.Name)
		}
		return deletion(facts.Target)
	case DeleteReferencedPods:
		return deleteOwnPods(facts.Namespace, facts.Referenced.Name)
	case LowerPartition:
		return replacing("lower the partition of " + facts.Target)
	case RestartDirectly:
		return directRestart(workload.Key{Namespace: facts.Namespace, Kind: in.Kind, Name: facts.Name}, facts.Rollout)
	case ResumeAndRequest:
		return advice.Action{First: resume, Verb: advice.Restart.Verb, Roles: advice.Editors, ReplacesPods: true}.On(target, "")
	default:
		return advice.Action{Verb: resume, Roles: advice.Editors, ReplacesPods: true}.On(target, "")
	}
}

const resume = "kubectl rollout resume"

func replacing(text string) advice.Steps {
	return advice.Steps{{Text: text, Action: advice.Action{ReplacesPods: true}}}
}

func deleteOwnPods(namespace, deployment string) advice.Steps {
	name := textutil.ObjectName(v1alpha1.Deployment, deployment)
	scale := advice.Action{Verb: "kubectl scale", Flags: "--replicas=0", Roles: advice.Editors, ReplacesPods: true}
	return append(deletion(name), scale.On(advice.In(namespace, name), "if the Rollout can serve alone, to remove those Pods for good")...)
}

func deletion(name string) advice.Steps { return replacing("delete the Pods of " + name) }

func directRestart(key workload.Key, state rollout.State) advice.Steps {
	name := key.ID().String()
	if !workload.BuiltIn(key.Kind) {
		name = key.Name
	}
	if state.Partitioned { // No restart replaces the Pods below the partition.
		return replacing("delete the Pods of " + name + ", or lower its partition if you have changed the Pod template")
	}
	restart := advice.Action{Verb: workload.RestartCommand(key.Kind), Roles: advice.Editors, ReplacesPods: true}
	if state.Paused {
		restart.First = resume
	}
	return restart.On(advice.In(key.Namespace, name), "")
}

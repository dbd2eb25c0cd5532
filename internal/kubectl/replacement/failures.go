package replacement

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// This file has the signs that new Pods will fail, which no check of the gate looks at.

// Failures warns of the Pods that already fail with what a restart would deliver. It belongs before any advice to restart, even by KICK.
func Failures(in Input) (warnings advice.Steps) {
	input := in.Explanation.ReplacementInput()
	var found []objection
	if failing := input.Canaries.SeenFailing; len(failing) > 0 && !namesCanary(in.Explanation.GateInput) {
		text := "the canary " + textutil.JoinShort(failing) + " is failing with this change, so the Pods of this workload may too"
		found = append(found, objection{reason: v1alpha1.ReasonCanaryFailed, text: text})
	}
	if pod := in.failingPod(input); pod != nil {
		found = append(found, in.ofFailingPod(pod))
	}
	for _, failure := range append(found, ofOtherWorkloads(in, input)...) {
		warnings = append(warnings, failure.warning())
	}
	return warnings
}

// namesCanary reports whether the gate speaks of a canary that blocks. It does not if the workload is a canary too, and it may not if only
// KICK can compare the copies of a source.
func namesCanary(input gate.Input) bool {
	return slices.ContainsFunc(input.OverridePrice(gate.Evaluate(input).All()), func(step advice.Step) bool {
		return requeststatus.WaitFor(step.Block).IsCanary() && !step.Unchecked
	})
}

// failingPod returns a Pod of the workload that fails with the current template and values, nil for none.
func (in Input) failingPod(input gate.Input) *freshness.Pod {
	return in.Facts.RolloutAt(input.Now).TroubledPodWith(in.Explanation.RequiredResults().OfValues())
}

func (in Input) ofFailingPod(pod *freshness.Pod) objection {
	with := "template and values"
	if in.Facts.Revision == nil {
		with = "values"
	}
	text := "Pod " + pod.Name + " fails with the current " + with + ", so a further Pod may too"
	return objection{reason: v1alpha1.ReasonPodsCrashing, text: text}
}

// podsFail are the reasons of a restart whose Pods do not become ready.
var podsFail = []string{
	v1alpha1.ReasonPodsCrashing, v1alpha1.ReasonRolloutBlocked, v1alpha1.ReasonRolloutFailed, v1alpha1.ReasonRolloutDeadlineExceeded,
}

// ofOtherWorkloads names the workloads that fail with a change, unless they block as canaries. They may fail for a reason of their
// own, so that withholds a step only while the change may await its canary.
func ofOtherWorkloads(in Input, input gate.Input) []objection {
	lacking := in.Explanation.RequiredResults().OfValues().Unproven().Changes()
	names := sets.New[string]()
	for _, other := range in.Others {
		if other.Status.Gate != nil || !slices.Contains(podsFail, other.Status.Ready().Reason) {
			continue
		}
		for source, covered := range requeststatus.Coverage(other.Status.CurrentRollout).Changes {
			if changedAt, lacks := lacking[source]; lacks && !covered.Before(changedAt) {
				names.Insert(textutil.ObjectName(other.Spec.TargetRef.Kind, other.Spec.TargetRef.Name))
			}
		}
	}
	var text string
	var wayOut advice.Steps
	switch pod := in.otherFailingPod(lacking); {
	case names.Delete(input.Canaries.SeenFailing...).Len() > 0:
		text = "the new Pods of " + textutil.JoinShort(sets.List(names)) + " fail with this change, so those of this workload may too"
		if canaryUnknown(in, input) || len(input.Canaries.WaitsFor) > 0 {
			wayOut = advice.Say(fixValue, "otherwise fix those workloads first")
		}
	case pod != "" && len(input.Canaries.SeenFailing) == 0:
		text = "Pod " + pod + " of another workload fails with this change, so those of this workload may too"
	default:
		return nil
	}
	return []objection{{reason: v1alpha1.ReasonPodsCrashing, text: text, wayOut: wayOut}}
}

// otherFailingPod names a failing Pod of another workload that has one of the changes, empty for none. No request shows such a Pod unless
// a restart by KICK has created it.
func (in Input) otherFailingPod(changes freshness.Changes) string {
	for _, pod := range in.FailingPods {
		if slices.ContainsFunc(in.Facts.Pods, func(own freshness.Pod) bool { return own.Name == pod.Name }) {
			continue
		}
		if _, has := pod.FirstOf(changes); has {
			return pod.Name
		}
	}
	return ""
}

package replacement

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/progress"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Unmanaged is a workload that no policy selects. It has no gate, so only Pods can speak against a replacement.
type Unmanaged struct {
	workload.Key
	State rollout.State
	Pods  []freshness.Pod
	// Changes are the last changes of its sources, as far as they are known. FailingPods are those of the whole namespace.
	Changes     freshness.Changes
	FailingPods []freshness.Pod
	Now         time.Time
}

// Advise is the function Advise for a workload without a policy.
func (u Unmanaged) Advise(method Method) advice.Steps {
	pods := &progress.Rollout{State: u.State, Pods: u.Pods, Now: u.Now}
	name := u.ID().String()
	unready := slices.ContainsFunc(u.Pods, func(pod freshness.Pod) bool { return pod.NotReady })
	incomplete := unready || len(u.Pods) < int(u.State.Replicas)
	var step advice.Steps
	switch blocking := pods.PodBlockingRecreate(); {
	case method == DeletePods && incomplete: // While one Pod is missing, Kubernetes may not replace the next either.
		return advice.Explain.On(advice.In(u.Namespace, name),
			"keep the ready Pods until you know why another is missing or not ready; to find out")
	case method == DeletePods:
		step = deletion(name)
	case blocking != nil:
		return advice.Say("check the node of pod/" + blocking.Name + " before you restart, because Recreate starts no Pod until it is gone")
	default:
		step = directRestart(u.Key, u.State)
	}
	return u.Before(step)
}

// Before puts the warnings around any step that leads to new Pods, such as selecting the workload in a policy.
func (u Unmanaged) Before(step advice.Steps) advice.Steps {
	lacking := freshness.Changes{}
	for source, changedAt := range u.Changes {
		if freshness.ReadBefore(source, changedAt, u.Pods) {
			lacking[source] = changedAt
		}
	}
	if len(lacking) == 0 {
		return step
	}
	for i := range u.FailingPods {
		if source, has := u.FailingPods[i].FirstOf(lacking); has {
			text := "Pod " + u.FailingPods[i].Name + " fails with the last change of " + source.DisplayName() +
				", so the new Pods of " + u.ID().String() + " may too"
			warnings := advice.Steps{{Text: text, Block: v1alpha1.ReasonPodsCrashing}}
			return slices.Concat(warnings, step.For("only if you accept that"), caution(u.Kind, u.State, len(u.Pods)))
		}
	}
	return append(step, caution(u.Kind, u.State, len(u.Pods))...)
}

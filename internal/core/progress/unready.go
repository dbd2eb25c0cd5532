package progress

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kick-dev/kick/internal/core/freshness"
)

// Reason says why a Pod that is not ready does or does not count against a restart. Messages show its text.
type Reason string

// These reasons count against the restart.
const (
	// Failing: the Pod has read its sources, and crashes or does not become ready.
	Failing Reason = "failing"
	// Starting: the Pod may have taken the place of a healthy one, and has yet to show that it works.
	Starting Reason = "starting"
	// MayRecover: the Pod was down before, and gets some time, because the restart may fix it.
	MayRecover Reason = "starting after being down"
)

// These reasons do not, as long as some other Pod is ready.
const (
	NodeNotReady   Reason = "the node is not ready"
	AddedByScaling Reason = "added by scaling"
	DownBefore     Reason = "already down before the restart"
	// Turnover: the Pod is starting where Pods come and go all the time.
	Turnover Reason = "created after the restart"
)

func (r Reason) excuses() bool {
	return slices.Contains([]Reason{NodeNotReady, AddedByScaling, DownBefore, Turnover}, r)
}

// UnreadyPod is a Pod that is not ready. Its Name is empty if it has not been created.
type UnreadyPod struct {
	*freshness.Pod
	Reason Reason
}

// UnreadyPods are the Pods that a workload lacks. Those that do not exist come last.
type UnreadyPods []UnreadyPod

// AnyFailing reports whether one of the Pods has the reason Failing.
func (u UnreadyPods) AnyFailing() bool {
	return slices.ContainsFunc(u, func(pod UnreadyPod) bool { return pod.Reason == Failing })
}

func (u UnreadyPods) where(keep func(UnreadyPod) bool) UnreadyPods {
	return slices.DeleteFunc(slices.Clone(u), func(pod UnreadyPod) bool { return !keep(pod) })
}

// AnyAbsent reports whether one of the Pods does not exist.
func (u UnreadyPods) AnyAbsent() bool { return len(u) > 0 && u[len(u)-1].Name == "" }

// Without leaves out the Pods with a reason.
func (u UnreadyPods) Without(reason Reason) UnreadyPods {
	return u.where(func(pod UnreadyPod) bool { return pod.Reason != reason })
}

// ToDelete names the Pods that lack one of the changes, and that a deletion would replace. It names none while a Pod fails with the
// changes, because an old Pod may recover, and its replacement would not.
func (u UnreadyPods) ToDelete(changes freshness.ChangeResults) (names []string) {
	stale := stalePods(changes)
	for _, pod := range u.Without(NodeNotReady) {
		switch {
		case pod.Terminating():
		case stale[pod.Name]:
			names = append(names, pod.Name)
		case pod.Reason == Failing:
			return nil
		}
	}
	return names
}

// NotReadyNodes returns the sorted nodes of the Pods with the reason NodeNotReady.
func (u UnreadyPods) NotReadyNodes() (nodes []string) {
	for _, pod := range u {
		if pod.Reason == NodeNotReady {
			nodes = append(nodes, pod.Node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// Descriptions names each Pod with its reason, for a message.
func (u UnreadyPods) Descriptions() (descriptions []string) {
	for _, pod := range u {
		name := cmp.Or(pod.Name, "a Pod that does not exist yet")
		if newNode := isPerNode(pod.Pod) && pod.Reason == AddedByScaling; newNode || pod.Reason == NodeNotReady {
			name += " on node " + nodeName(pod.Pod)
		}
		descriptions = append(descriptions, fmt.Sprintf("%s (%s)", name, pod.Reason))
	}
	return descriptions
}

package rollout

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/instant"
)

// Stragglers is what the Pods of a workload and their nodes tell about a rollout that is not complete.
type Stragglers struct {
	// MovedAt is the last time at which an existing Pod was created, or became ready with the present template.
	MovedAt time.Time
	// Ready is the number of ready Pods of the present template. The status of the workload hides them behind old Pods that are not ready.
	Ready int32
	// LeaveBy is the latest end of a grace period among the old Pods, zero for none.
	LeaveBy time.Time
	// Down are the nodes that are not ready and keep the rollout from being complete, in order.
	Down []string
	// Elsewhere is true where Pods are missing for other reasons, too.
	Elsewhere bool
	// Unready are the Pods of the present template that are not ready. Old is true if a Pod of another template has to be replaced yet.
	Unready []Straggler
	Old     bool
	// Unseen says why nodes could not be looked at, empty if they were.
	Unseen string
}

// Straggler is a Pod that is not ready.
type Straggler struct{ Pod, Place string }

// OnlyDown reports whether the rollout would be complete if all nodes were ready.
func (s *Stragglers) OnlyDown() bool { return len(s.Down) > 0 && !s.Elsewhere }

// Stragglers finds the cause of an incomplete rollout among all Pods of the workload. The nodes in down are not ready.
func (s State) Stragglers(pods []corev1.Pod, present *Revision, down map[string]bool) Stragglers {
	var found Stragglers
	places := map[string]bool{}
	for i := range pods {
		pod := &pods[i]
		found.MovedAt = instant.Latest(found.MovedAt, pod.CreationTimestamp.Time)
		if made(pod, present) && Ready(pod) {
			found.Ready++
			found.MovedAt = instant.Latest(found.MovedAt, Condition(pod, corev1.PodReady).LastTransitionTime.Time)
		}
		if pod.DeletionTimestamp != nil && !made(pod, present) {
			found.LeaveBy = instant.Latest(found.LeaveBy, pod.DeletionTimestamp.Time)
		}
		found.note(pod, present)
		switch place := placeOf(pod); {
		case place == "" || Ready(pod) && made(pod, present):
		case down[pod.Spec.NodeName]:
			places[place] = true
			found.Down = append(found.Down, pod.Spec.NodeName)
		default:
			found.Elsewhere = true
		}
	}
	slices.Sort(found.Down)
	found.Down = slices.Compact(found.Down)
	found.Elsewhere = found.Elsewhere || int(s.Missing) > len(places)
	return found
}

// note sorts a Pod that stays into the old and the unready ones.
func (s *Stragglers) note(pod *corev1.Pod, present *Revision) {
	switch {
	case placeOf(pod) == "" || pod.DeletionTimestamp != nil:
	case !made(pod, present):
		s.Old = true
	case !Ready(pod):
		s.Unready = append(s.Unready, Straggler{Pod: pod.Name, Place: LastingPlace(pod)})
	}
}

// LastingPlace names what a Pod shares with its replacement: its node in a DaemonSet, and its name in a StatefulSet. It is empty for the
// Pod of a ReplicaSet.
func LastingPlace(pod *corev1.Pod) string {
	switch controller := metav1.GetControllerOfNoCopy(pod); {
	case controller == nil || controller.Kind == "ReplicaSet":
		return ""
	case controller.Kind != "DaemonSet":
		return pod.Name
	default:
		return cmp.Or(pod.Spec.NodeName, destination(pod.Spec.Affinity))
	}
}

// destination is the node for which the DaemonSet controller has made a Pod.
func destination(affinity *corev1.Affinity) string {
	if affinity == nil || affinity.NodeAffinity == nil || affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution == nil {
		return ""
	}
	for _, term := range affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms {
		for _, field := range term.MatchFields {
			if field.Key == metav1.ObjectNameField && len(field.Values) == 1 {
				return field.Values[0]
			}
		}
	}
	return ""
}

// Suspects returns the nodes with a Pod that is not ready. These nodes may hold up a rollout.
func Suspects(pods []corev1.Pod) []string {
	var nodes []string
	for i := range pods {
		if pod := &pods[i]; pod.Spec.NodeName != "" && placeOf(pod) != "" && !Ready(pod) {
			nodes = append(nodes, pod.Spec.NodeName)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// placeOf names the place that a Pod occupies: its node in a DaemonSet, and otherwise its name. A ReplicaSet replaces a finished or
// terminating Pod at once, so that Pod occupies no place.
func placeOf(pod *corev1.Pod) string {
	controller := metav1.GetControllerOfNoCopy(pod)
	leaves := Finished(pod) || pod.DeletionTimestamp != nil
	switch {
	case controller != nil && controller.Kind == "DaemonSet":
		return "on " + pod.Spec.NodeName
	case controller != nil && controller.Kind == "ReplicaSet" && leaves:
		return ""
	default:
		return pod.Name
	}
}

// Ready reports whether a Pod is ready and stays.
func Ready(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && Condition(pod, corev1.PodReady).Status == corev1.ConditionTrue
}

// Finished reports whether a Pod has ended for good.
func Finished(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

// Condition returns a condition of a Pod, the zero value for none.
func Condition(pod *corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
	for _, condition := range pod.Status.Conditions {
		if condition.Type == kind {
			return condition
		}
	}
	return corev1.PodCondition{}
}

func made(pod *corev1.Pod, revision *Revision) bool { return revision.Has(OriginOf(pod)) }

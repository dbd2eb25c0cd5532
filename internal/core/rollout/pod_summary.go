package rollout

import (
	"cmp"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// PodSummary holds the steps of an incomplete rollout that the workload's status hides.
type PodSummary struct {
	// ProgressedAt is the last time at which an existing Pod was created, or became ready with the current template.
	ProgressedAt time.Time
	// Ready is the number of ready Pods of the current template. The status of the workload hides them behind old Pods that are not ready.
	Ready int32
	// GracePeriodEnd is the latest end of a grace period among the old Pods, zero for none.
	GracePeriodEnd time.Time
}

// SummarizePods takes all Pods of a workload.
func SummarizePods(pods []corev1.Pod, current *Revision) (found PodSummary) {
	for i := range pods {
		pod := &pods[i]
		found.ProgressedAt = timeutil.Latest(found.ProgressedAt, pod.CreationTimestamp.Time)
		if hasRevision(pod, current) && IsPodReady(pod) {
			found.Ready++
			found.ProgressedAt = timeutil.Latest(found.ProgressedAt, PodCondition(pod, corev1.PodReady).LastTransitionTime.Time)
		}
		if pod.DeletionTimestamp != nil && !hasRevision(pod, current) {
			found.GracePeriodEnd = timeutil.Latest(found.GracePeriodEnd, pod.DeletionTimestamp.Time)
		}
	}
	return found
}

// StableIdentity names what a Pod shares with its replacement: its node in a DaemonSet, and its name in a StatefulSet. It is empty for the
// Pod of a ReplicaSet, of an unknown controller, or of no controller.
func StableIdentity(pod *corev1.Pod) string {
	controller := metav1.GetControllerOfNoCopy(pod)
	if controller == nil {
		return ""
	}
	switch controller.Kind {
	case "StatefulSet":
		return pod.Name
	case "DaemonSet":
		return cmp.Or(pod.Spec.NodeName, targetNode(pod.Spec.Affinity))
	default:
		return ""
	}
}

// targetNode is the node for which the DaemonSet controller created a Pod.
func targetNode(affinity *corev1.Affinity) string {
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

// IsPodReady reports whether a Pod is ready and not terminating.
func IsPodReady(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && PodCondition(pod, corev1.PodReady).Status == corev1.ConditionTrue
}

// IsPodFinished reports whether a Pod is in a terminal phase.
func IsPodFinished(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

// PodCondition returns a condition of a Pod, the zero value for none.
func PodCondition(pod *corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
	for _, condition := range pod.Status.Conditions {
		if condition.Type == kind {
			return condition
		}
	}
	return corev1.PodCondition{}
}

func hasRevision(pod *corev1.Pod, revision *Revision) bool { return revision.Has(OriginOf(pod)) }

package rollout

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// PodSummary summarizes the Pods of an incomplete rollout, and their nodes.
type PodSummary struct {
	// ProgressedAt is the last time at which an existing Pod was created, or became ready with the current template.
	ProgressedAt time.Time
	// Ready is the number of ready Pods of the current template. The status of the workload hides them behind old Pods that are not ready.
	Ready int32
	// GracePeriodEnd is the latest end of a grace period among the old Pods, zero for none.
	GracePeriodEnd time.Time
	// NotReadyNodes are the sorted names of the nodes that are not ready and block the rollout.
	NotReadyNodes []string
	// OtherPodsMissing is true if some Pods are missing for another reason than a node that is not ready.
	OtherPodsMissing bool
	// NodeCreatedAt says when the nodes of the unready Pods joined the cluster, once KICK has read them.
	NodeCreatedAt map[string]time.Time
	// HasOldPods is true if a Pod of another template still has to be replaced.
	HasOldPods bool
	// NodesForbidden says why KICK has no permission to read nodes. It is empty if KICK read them.
	NodesForbidden string
}

// BlockedOnlyByNodes reports whether the rollout would be complete if all nodes were ready.
func (s *PodSummary) BlockedOnlyByNodes() bool {
	return len(s.NotReadyNodes) > 0 && !s.OtherPodsMissing
}

// SummarizePods finds the cause of an incomplete rollout among all Pods of the workload.
func (s State) SummarizePods(pods []corev1.Pod, current *Revision, notReadyNodes map[string]bool) PodSummary {
	var found PodSummary
	keysOnNotReadyNodes := map[string]bool{}
	for i := range pods {
		pod := &pods[i]
		found.ProgressedAt = timeutil.Latest(found.ProgressedAt, pod.CreationTimestamp.Time)
		updatedAndReady := hasRevision(pod, current) && IsPodReady(pod)
		if updatedAndReady {
			found.Ready++
			found.ProgressedAt = timeutil.Latest(found.ProgressedAt, PodCondition(pod, corev1.PodReady).LastTransitionTime.Time)
		}
		if pod.DeletionTimestamp != nil && !hasRevision(pod, current) {
			found.GracePeriodEnd = timeutil.Latest(found.GracePeriodEnd, pod.DeletionTimestamp.Time)
		}
		found.HasOldPods = found.HasOldPods || awaitsReplacement(pod, current)
		switch key := replicaKey(pod); {
		case key == "" || updatedAndReady:
		case notReadyNodes[pod.Spec.NodeName]:
			keysOnNotReadyNodes[key] = true
			found.NotReadyNodes = append(found.NotReadyNodes, pod.Spec.NodeName)
		default:
			found.OtherPodsMissing = true
		}
	}
	slices.Sort(found.NotReadyNodes)
	found.NotReadyNodes = slices.Compact(found.NotReadyNodes)
	found.OtherPodsMissing = found.OtherPodsMissing || int(s.Missing) > len(keysOnNotReadyNodes)
	return found
}

// awaitsReplacement reports whether a Pod has another template. It ignores terminating Pods, and finished Pods of a ReplicaSet.
func awaitsReplacement(pod *corev1.Pod, current *Revision) bool {
	return replicaKey(pod) != "" && pod.DeletionTimestamp == nil && !hasRevision(pod, current)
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

// NodesWithUnreadyPods returns the nodes with a Pod that is not ready. These nodes may block a rollout.
func NodesWithUnreadyPods(pods []corev1.Pod) []string {
	var nodes []string
	for i := range pods {
		pod := &pods[i]
		if node := cmp.Or(pod.Spec.NodeName, targetNode(pod.Spec.Affinity)); node != "" && replicaKey(pod) != "" && !IsPodReady(pod) {
			nodes = append(nodes, node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// replicaKey identifies the replica that a Pod counts as: its node in a DaemonSet, and otherwise its name. The key is empty for a finished
// or terminating Pod of a ReplicaSet, because the ReplicaSet replaces such a Pod at once.
func replicaKey(pod *corev1.Pod) string {
	controller := metav1.GetControllerOfNoCopy(pod)
	replaceable := IsPodFinished(pod) || pod.DeletionTimestamp != nil
	switch {
	case controller != nil && controller.Kind == "DaemonSet":
		return "on " + pod.Spec.NodeName
	case controller != nil && controller.Kind == "ReplicaSet" && replaceable:
		return ""
	default:
		return pod.Name
	}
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

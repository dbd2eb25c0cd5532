package rollout

import (
	"cmp"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
)

// Pod is what a Pod shows of the rollout of its workload. The Pod may have finished.
type Pod struct {
	Name   string
	UID    types.UID
	Labels labels.Set
	PodOrigin
	// Ready is false for a terminating Pod.
	Ready bool

	node              string
	started, finished bool
	readySince        time.Time
	// gracePeriodEnd is zero unless the Pod is terminating.
	gracePeriodEnd time.Time
	// problem is the result of describeProblem, for a Pod that is not ready.
	problem string
	claims  []string
}

// PodOf reads a Pod.
func PodOf(object *corev1.Pod) Pod {
	pod := Pod{
		Name: object.Name, UID: object.UID, Labels: object.Labels, PodOrigin: OriginOf(object), Ready: IsPodReady(object),
		node: object.Spec.NodeName, started: anyContainerStarted(object), finished: IsPodFinished(object), claims: claimNames(object),
	}
	if object.DeletionTimestamp != nil {
		pod.gracePeriodEnd = object.DeletionTimestamp.Time
	}
	if pod.Ready {
		pod.readySince = PodCondition(object, corev1.PodReady).LastTransitionTime.Time
	} else {
		pod.problem = describeProblem(object)
	}
	return pod
}

// Active reports whether the Pod is neither finished nor terminating.
func (p *Pod) Active() bool { return !p.finished && p.gracePeriodEnd.IsZero() }

func claimNames(pod *corev1.Pod) []string {
	var claims []string
	for i := range pod.Spec.Volumes {
		if claim := pod.Spec.Volumes[i].PersistentVolumeClaim; claim != nil {
			claims = append(claims, claim.ClaimName)
		}
	}
	return claims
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

package freshness

import (
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/internal/core/instant"
)

// started turns a start time from the kubelet into a bound that holds on the API server's clock. Nothing starts before its
// Pod is created. If the node's clock is ahead, the creation is the only safe bound.
func started(pod *corev1.Pod, kubelets time.Time) time.Time {
	created := pod.CreationTimestamp.Time
	if kubelets.Before(created) || clockIsAhead(pod) {
		return created
	}
	return kubelets
}

// clockIsAhead reports whether the Pod's status holds a time later than its own last write. That proves that the node's
// clock is ahead of the API server's. Both times are whole seconds, so equal times prove nothing.
func clockIsAhead(pod *corev1.Pod) bool {
	written := statusWritten(pod)
	return !written.IsZero() && newestInStatus(&pod.Status).After(written)
}

// statusWritten is when the API server last stored a status of the Pod, zero if that is not known.
func statusWritten(pod *corev1.Pod) time.Time {
	var last time.Time
	for i := range pod.ManagedFields {
		entry := &pod.ManagedFields[i]
		if entry.Subresource == "status" && entry.Time != nil {
			last = instant.Latest(last, entry.Time.Time)
		}
	}
	return last
}

// newestInStatus is the newest instant that a kubelet has put into a status.
func newestInStatus(status *corev1.PodStatus) time.Time {
	var newest time.Time
	for i := range status.Conditions {
		switch status.Conditions[i].Type {
		case corev1.PodReady, corev1.ContainersReady, corev1.PodInitialized, corev1.PodReadyToStartContainers:
			newest = instant.Latest(newest, status.Conditions[i].LastTransitionTime.Time)
		default: // The kubelet does not date the other conditions.
		}
	}
	for _, statuses := range [][]corev1.ContainerStatus{status.InitContainerStatuses, status.ContainerStatuses} {
		for i := range statuses {
			newest = instant.Latest(newest, newestIn(&statuses[i].State))
		}
	}
	return newest
}

func newestIn(state *corev1.ContainerState) time.Time {
	switch {
	case state.Running != nil:
		return state.Running.StartedAt.Time
	case state.Terminated != nil:
		return instant.Latest(state.Terminated.StartedAt.Time, state.Terminated.FinishedAt.Time)
	default:
		return time.Time{}
	}
}

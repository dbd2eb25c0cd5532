package freshness

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// failureReasons are the reasons of a waiting container that new content may fix.
var failureReasons = []string{"CrashLoopBackOff", "CreateContainerConfigError"}

// fails reports whether a Pod has lost its readiness, or has a container that crashes or cannot be configured.
func fails(pod *corev1.Pod) bool {
	var started time.Time
	for _, status := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		switch state := status.State; {
		case state.Waiting != nil:
			if slices.Contains(failureReasons, state.Waiting.Reason) {
				return true
			}
		case state.Running != nil && state.Running.StartedAt.After(started):
			started = state.Running.StartedAt.Time
		}
	}
	if started.IsZero() {
		return false
	}
	for _, condition := range pod.Status.Conditions {
		if condition.Type == corev1.PodReady {
			return condition.Status != corev1.ConditionTrue && condition.LastTransitionTime.After(started)
		}
	}
	return false
}

package freshness

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/internal/core/deps"
)

// Failing reports whether a Pod that reads one of the changed sources is down, other than for starting. The change may be its cure.
func Failing(changes Changes, pods []Pod) bool {
	return slices.ContainsFunc(pods, func(pod Pod) bool {
		return pod.Failing && !pod.leaves() && slices.ContainsFunc(pod.Fetches, func(reference deps.Reference) bool {
			return !changes[reference.Source].IsZero()
		})
	})
}

// Ailing reports whether a Pod that lacks one of the changes is not ready, although it came to its node before an instant.
func Ailing(changes Changes, evidence Evidence, before time.Time) bool {
	unready := slices.DeleteFunc(slices.Clone(evidence.Pods), func(pod Pod) bool { return !pod.Unready || pod.ArrivedAt.After(before) })
	return len(changes.filter(func(source deps.Source, at time.Time) bool { return anyLacks(unready, evidence.change(source, at)) })) > 0
}

// fails reports whether a Pod has lost its readiness, or has a container that crashes or cannot be configured.
func fails(pod *corev1.Pod) bool {
	var started time.Time
	for _, status := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		switch state := status.State; {
		case state.Waiting != nil:
			if state.Waiting.Reason == "CrashLoopBackOff" || state.Waiting.Reason == "CreateContainerConfigError" {
				return true
			}
		case state.Running != nil && state.Running.StartedAt.After(started):
			started = state.Running.StartedAt.Time
		}
	}
	return !started.IsZero() && slices.ContainsFunc(pod.Status.Conditions, func(condition corev1.PodCondition) bool {
		return condition.Type == corev1.PodReady && condition.Status != corev1.ConditionTrue && condition.LastTransitionTime.After(started)
	})
}

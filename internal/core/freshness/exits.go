package freshness

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// replacementTime is how long a controller may take to replace a Pod that has ended.
const replacementTime = time.Minute

// Exits holds, by controller, when the exit of a container has ended a Pod. A ReplicaSet keeps such Pods, and only they show that its
// young Pods are no healthy start. The zero value is empty.
type Exits struct{ byController map[string][]time.Time }

// EndedByExit reports whether a container with its own restartPolicy has ended a Pod. The containers of a deleted Pod have to exit.
func EndedByExit(pod *corev1.Pod) bool {
	return rollout.IsPodFinished(pod) && pod.DeletionTimestamp == nil && hidesCrashes(&pod.Spec)
}

// Add notes a Pod that has EndedByExit.
func (e *Exits) Add(pod *corev1.Pod) {
	var last time.Time
	for _, status := range pod.Status.ContainerStatuses {
		if ended := status.State.Terminated; ended != nil {
			last = timeutil.Latest(last, ended.FinishedAt.Time)
		}
	}
	if e.byController == nil {
		e.byController = map[string][]time.Time{}
	}
	controller := rollout.OriginOf(pod).Controller
	e.byController[controller] = append(e.byController[controller], last.Add(nodeClockLag(pod, scheduledAt(pod))))
}

// MarkSuccessors sets FollowsExit in the Pods that were created for those that have ended. The clock of a node may be a little ahead.
func (e *Exits) MarkSuccessors(pods []Pod) {
	for _, times := range e.byController {
		slices.SortFunc(times, time.Time.Compare)
	}
	for i := range pods {
		pod := &pods[i]
		times := e.byController[pod.Origin.Controller]
		first, _ := slices.BinarySearchFunc(times, pod.CreatedAt.Add(-replacementTime), time.Time.Compare)
		pod.FollowsExit = first < len(times) && !times[first].After(pod.CreatedAt.Add(2*time.Second))
	}
}

package freshness

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

const (
	// replacementTime is how long a controller may take to replace a Pod that has ended.
	replacementTime = time.Minute
	// exitTolerance covers the whole seconds of timestamps, and a node whose clock is a little ahead.
	exitTolerance = 2 * time.Second
)

// Exits holds, by controller, the Pods that the exit of a container has ended. A ReplicaSet keeps such Pods, and only they show that its
// young Pods are no healthy start. The zero value is empty.
type Exits struct{ byController map[string][]endedPod }

type endedPod struct{ createdAt, exitedAt time.Time }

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
		e.byController = map[string][]endedPod{}
	}
	controller := rollout.OriginOf(pod).Controller
	ended := endedPod{createdAt: pod.CreationTimestamp.Time, exitedAt: last.Add(nodeClockLag(pod, scheduledAt(pod)))}
	e.byController[controller] = append(e.byController[controller], ended)
}

// MarkSuccessors sets FollowsExit in the Pods that were created for those that have ended.
func (e *Exits) MarkSuccessors(pods []Pod) {
	byController := map[string][]*Pod{}
	for i := range pods {
		if controller := pods[i].Origin.Controller; e.byController[controller] != nil {
			byController[controller] = append(byController[controller], &pods[i])
		}
	}
	for controller, own := range byController {
		markSuccessors(own, e.byController[controller])
	}
}

// markSuccessors gives each exit the next Pod of its controller, which may have ended too. The later Pods of a rollout replace no such Pod.
// Timestamps cannot tell apart the Pods that were created at about the time of an exit, so they all count. If a Pod has ended within the
// second of its creation, its successor may look like a sibling: there, only a Pod that is ready gets the benefit of the doubt.
func markSuccessors(pods []*Pod, ended []endedPod) {
	var earliestTimes []time.Time // They say from when each successor may have been created.
	exitSeconds := map[int64]bool{}
	for _, pod := range ended {
		exitSeconds[pod.exitedAt.Unix()] = true
		pods = append(pods, &Pod{CreatedAt: pod.createdAt})
		earliestTimes = append(earliestTimes, timeutil.Latest(pod.exitedAt.Add(-exitTolerance), pod.createdAt.Add(time.Nanosecond)))
	}
	slices.SortFunc(earliestTimes, time.Time.Compare)
	slices.SortStableFunc(pods, func(a, b *Pod) int { return a.CreatedAt.Compare(b.CreatedAt) })
	var doubtfulUntil time.Time
	for _, pod := range pods {
		for len(earliestTimes) > 0 && pod.CreatedAt.Sub(earliestTimes[0]) > replacementTime+exitTolerance {
			earliestTimes = earliestTimes[1:]
		}
		unreadySinceExit := pod.NotReady && exitSeconds[pod.CreatedAt.Unix()]
		pod.FollowsExit = unreadySinceExit || !pod.CreatedAt.After(doubtfulUntil)
		if len(earliestTimes) > 0 && !pod.CreatedAt.Before(earliestTimes[0]) {
			pod.FollowsExit = true
			doubtfulUntil = earliestTimes[0].Add(2 * exitTolerance)
			earliestTimes = earliestTimes[1:]
		}
	}
	unmarkSurplus(pods, len(ended))
}

// unmarkSurplus keeps the mark on no more ready Pods than have ended, because the others cannot be successors. Nothing shows which those
// are, so it frees the Pods that have been ready for the shortest time.
func unmarkSurplus(pods []*Pod, exits int) {
	ready := slices.DeleteFunc(pods, func(pod *Pod) bool {
		return !pod.FollowsExit || pod.StableSince.IsZero() || pod.Terminating() || pod.Restarted
	})
	slices.SortStableFunc(ready, func(a, b *Pod) int { return a.StableSince.Compare(b.StableSince) })
	for _, pod := range ready[min(exits, len(ready)):] {
		pod.FollowsExit = false
	}
}

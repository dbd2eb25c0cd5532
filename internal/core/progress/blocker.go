package progress

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
)

// Blocker says why a stalled rollout needs the user to act. The zero value stands for a rollout that may continue by itself.
type Blocker struct {
	// CannotStart is true if the new Pods cannot start, whatever the sources contain.
	CannotStart bool
	// PodsRefused is true if the API server refuses the Pods that the rollout needs.
	PodsRefused bool
	// Pod names an outdated Pod that is down. The workload's controller replaces no Pod until somebody deletes it.
	Pod string
}

// Blocker finds what blocks an incomplete rollout. The changes are those that the Pods must have. The workload's status does not show
// that a Pod has begun to block the rollout, so Blocker also returns when to check again, zero if no Pod can block it.
func (r *Rollout) Blocker(changes freshness.ChangeResults, evictionsBlocked bool) (blocker Blocker, recheckAt time.Time) {
	if r.State.RevisionRefused {
		return Blocker{CannotStart: true}, time.Time{}
	}
	stalled := r.Diagnosed || r.Failed()
	if !stalled || r.Revision == nil {
		return Blocker{}, time.Time{}
	}
	// The Pods of all releases count as new, so the stable Pods of an Argo Rollout say nothing about its canary.
	othersStarted := r.NewPodHasReadSources() && !r.State.HasReleases
	blocker.CannotStart = !othersStarted && r.anyNew(func(pod *freshness.Pod) bool { return pod.CannotStart })
	if !r.State.OrderedReady && !evictionsBlocked {
		return blocker, time.Time{}
	}
	blocks := func(pod freshness.Pod) bool { return r.isDown(&pod) && r.isOutdated(&pod, changes) }
	if i := slices.IndexFunc(r.Pods, blocks); i >= 0 {
		blocker.Pod = r.Pods[i].Name
	}
	return blocker, r.Now.Add(MaxDiagnoseAfter)
}

// DownStalePods names the Pods that are down, and lack one of the changes.
func (r *Rollout) DownStalePods(changes freshness.ChangeResults) (names []string) {
	for i := range r.Pods {
		if pod := &r.Pods[i]; r.isDown(pod) && isStale(pod, changes) {
			names = append(names, pod.Name)
		}
	}
	return names
}

// isDown reports whether a Pod is not ready for another reason than a start that takes its usual time.
func (r *Rollout) isDown(pod *freshness.Pod) bool {
	if !pod.NotReady || pod.Terminating() {
		return false
	}
	overdue := !pod.StartedAt.IsZero() && !r.Now.Before(pod.StartedAt.Add(r.startupTime()))
	return pod.Failing || pod.CannotStart || overdue
}

// isOutdated reports whether the replacement of a Pod would have another template or newer content.
func (r *Rollout) isOutdated(pod *freshness.Pod, changes freshness.ChangeResults) bool {
	return !r.isNew(pod) || isStale(pod, changes)
}

func isStale(pod *freshness.Pod, changes freshness.ChangeResults) bool {
	return changes.AnyPod(func(result freshness.PodResult) bool {
		return result.Name == pod.Name && result.Reason == freshness.ScheduledBeforeChange
	})
}

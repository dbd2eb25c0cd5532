package progress

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// A Pod without a readiness probe is ready as soon as it starts, so a complete rollout says little about a canary. Its new Pods have to
// stay ready for the soak time, without a container restart.

// Soak is the time for which the new Pods of a canary still have to stay ready. The zero value stands for none.
type Soak struct {
	EndsAt time.Time
	// RestartedPod names a new Pod that has not lasted since one of its containers restarted, empty for none.
	RestartedPod string
	// OverduePod names the Pod that keeps the soak from ending, once the newest Pod has had a whole deadline to become ready.
	OverduePod string
	// OverduePodTerminating is true if that is an old Pod, whose replacement cannot start before it is gone.
	OverduePodTerminating bool
	// OverdueAt is when a Pod is going to be overdue, zero if one is already. It is set only for OnDelete, which has no other deadline.
	OverdueAt time.Time
}

// Pending reports whether the soak is still running.
func (s Soak) Pending() bool { return !s.EndsAt.IsZero() }

// Soak returns the rest of the soak of a canary whose rollout is done.
func (r *Rollout) Soak(length time.Duration, restart Restart) Soak {
	pods := r.podsUnderTest(restart)
	since := r.Now // The Pods may be newer than the status of the workload.
	if len(pods) > 0 {
		since = pods[len(pods)-1].StableSince
	}
	endsAt := soakEnd(since, length)
	allBelowPartition := len(pods) == 0 && r.State.Partitioned
	knownReady := length == 0 && !r.State.OnDelete // With OnDelete, a rollout is done before its Pods are ready.
	nothingToSoak := knownReady || r.State.Replicas == 0 || allBelowPartition
	if nothingToSoak || !r.Now.Before(endsAt) {
		return Soak{}
	}
	soak := Soak{EndsAt: endsAt}
	restartedLately := func(pod freshness.Pod) bool { return pod.Restarted && r.Now.Before(soakEnd(pod.StableSince, length)) }
	if i := slices.IndexFunc(pods, restartedLately); i >= 0 {
		soak.RestartedPod = pods[i].Name
	}
	awaited, awaitedSince := r.awaitedPod(pods)
	switch overdueAt := soakEnd(awaitedSince.Add(r.Deadline), length); {
	case awaited == nil:
	case !r.Now.Before(overdueAt):
		soak.OverduePod = awaited.Name
		soak.OverduePodTerminating = awaited.Terminating()
	case r.State.OnDelete:
		soak.OverdueAt = overdueAt
	}
	return soak
}

// awaitedPod returns the Pod that keeps the soak from ending, nil for none, and the time from which its deadline counts. If no Pod is
// soaking, it is an old Pod that is still terminating.
func (r *Rollout) awaitedPod(soaking []freshness.Pod) (awaited *freshness.Pod, since time.Time) {
	for _, pod := range soaking {
		since = timeutil.Latest(since, pod.CreatedAt)
	}
	if len(soaking) > 0 {
		return &soaking[len(soaking)-1], since
	}
	for i := range r.Pods {
		if pod := &r.Pods[i]; pod.GracePeriodEnd.After(since) {
			awaited = pod
			since = pod.GracePeriodEnd
		}
	}
	return awaited, since
}

// soakEnd adds a second, because the timestamps of Pods have whole seconds.
func soakEnd(stableSince time.Time, length time.Duration) time.Time {
	return stableSince.Add(length + time.Second)
}

// podsUnderTest returns the Pods that have to stay ready, the longest stable first. An added Pod is among them only once it shows a fault,
// or a busy autoscaler would start the soak again for ever.
func (r *Rollout) podsUnderTest(restart Restart) (pods []freshness.Pod) {
	counting := r.Unready(restart).Counting()
	for _, replica := range r.replicas(restart) {
		pod := *replica.Pod
		switch {
		case pod.Name == "", r.State.Partitioned && !r.isNew(&pod):
			continue
		case counting.has(&pod):
			pod.StableSince = r.Now
		case pod.NotReady, replica.added && !pod.Restarted:
			continue
		}
		pod.StableSince = timeutil.Latest(pod.StableSince, pod.ScheduledAt)
		pods = append(pods, pod)
	}
	slices.SortStableFunc(pods, func(a, b freshness.Pod) int { return a.StableSince.Compare(b.StableSince) })
	return pods
}

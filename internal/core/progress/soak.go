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
	// OverduePod names a Pod that has started the soak again, a whole deadline after the soak should have ended.
	OverduePod string
}

// Pending reports whether the soak is still running.
func (s Soak) Pending() bool { return !s.EndsAt.IsZero() }

// Soak returns the rest of the soak of a canary whose rollout is done.
func (r *Readiness) Soak(length time.Duration) Soak {
	state := &r.rollout.State
	now := r.rollout.Now
	pods := r.podsUnderTest()
	knownReady := length == 0 && !state.OnDelete // With OnDelete, a rollout is done before its Pods are ready.
	switch {
	case knownReady, state.Replicas == 0, state.AllBelowPartition:
		return Soak{}
	case len(pods) == 0: // The Pods may be newer than the status of the workload.
		return Soak{EndsAt: soakEnd(now, length)}
	}
	last := pods[len(pods)-1]
	soak := Soak{EndsAt: soakEnd(last.StableSince, length)}
	if seenAt := timeutil.Earliest(now, r.rollout.PodsListedAt); !seenAt.Before(soak.EndsAt) {
		return Soak{}
	}
	restartedLately := func(pod freshness.Pod) bool { return pod.Restarted && now.Before(soakEnd(pod.StableSince, length)) }
	if i := slices.IndexFunc(pods, restartedLately); i >= 0 {
		soak.RestartedPod = pods[i].Name
	}
	newest := slices.MaxFunc(pods, func(a, b freshness.Pod) int { return a.CreatedAt.Compare(b.CreatedAt) })
	dueAt := soakEnd(timeutil.Earliest(newest.CreatedAt, r.restart.SoakingSince), length)
	if !last.StableSince.Before(dueAt.Add(r.rollout.Deadline)) {
		soak.OverduePod = last.Name
	}
	return soak
}

// SoakingSince is the stored start of the soak, zero if there is none, or if another rollout has ended that soak.
func (r *Readiness) SoakingSince() time.Time { return r.restart.SoakingSince }

// replacesPodsSince reports whether a rollout has begun after a soak did. A later Pod may then replace one, and need not have come by
// scaling. A rollback reuses a revision, so only its old Pods show it. Those below a partition never go.
func (r *Rollout) replacesPodsSince(soakingSince time.Time) bool {
	if soakingSince.IsZero() || r.Revision == nil {
		return false
	}
	hasOldPods := !r.State.Partitioned && r.hasPodToReplace()
	return hasOldPods || r.Revision.CreatedAt.After(soakingSince)
}

// soakEnd adds a second, because the timestamps of Pods have whole seconds.
func soakEnd(stableSince time.Time, length time.Duration) time.Time {
	return stableSince.Add(length + time.Second)
}

// podsUnderTest returns the Pods that have to stay ready, the longest stable first. An added Pod is among them only once it shows a fault,
// or a busy autoscaler would start the soak again for ever. If only added Pods are left, the oldest is under test.
func (r *Readiness) podsUnderTest() (pods []freshness.Pod) {
	counts := map[*freshness.Pod]bool{}
	for _, pod := range r.Counting {
		counts[pod.Pod] = true
	}
	for _, replica := range r.replicas {
		pod := *replica.Pod
		switch {
		case r.rollout.State.Partitioned && !r.rollout.isNew(&pod):
			continue
		case counts[replica.Pod]:
			pod.StableSince = r.rollout.Now
		case !replica.ready(), replica.added && !pod.Restarted && len(pods) > 0:
			continue
		}
		pod.StableSince = timeutil.Latest(pod.StableSince, pod.ScheduledAt)
		pods = append(pods, pod)
	}
	slices.SortStableFunc(pods, func(a, b freshness.Pod) int { return a.StableSince.Compare(b.StableSince) })
	return pods
}

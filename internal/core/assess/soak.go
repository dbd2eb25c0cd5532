package assess

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// A Pod without a readiness probe is ready as soon as it starts, so a complete rollout says little about a canary. Its new Pods have to
// stay ready for a while, without a container restart.

// Soak is the time for which the new Pods of a canary still have to stay ready. The zero value stands for none.
type Soak struct {
	EndsAt time.Time
	// RestartedPod names a new Pod with a container that has restarted, empty for none.
	RestartedPod string
}

// Pending reports whether the Pods have yet to last.
func (s Soak) Pending() bool { return !s.EndsAt.IsZero() }

// withSoak returns the subject of a canary whose rollout is complete with its soak, or with the record that the soak is over.
func (s input) withSoak() *input {
	if !s.Stamp.Written() || !s.Restart.Soaking || !s.Rollout.Complete {
		return &s
	}
	length := s.facts.Policy.CanarySoak()
	pods := s.soakingPods()
	since := s.now // The Pods may be newer than the status of the workload.
	if len(pods) > 0 {
		since = pods[len(pods)-1].StableSince
	}
	allBelowPartition := len(pods) == 0 && s.Rollout.Partitioned
	endsAt := since.Add(length + time.Second) // The timestamps of Pods have whole seconds.
	nothingToSoak := length == 0 || s.Rollout.Replicas == 0 || allBelowPartition
	if nothingToSoak || !s.now.Before(endsAt) {
		over := *s.Restart
		over.Soaking, s.Restart = false, &over
		return &s
	}
	s.Soak.EndsAt = endsAt
	if i := slices.IndexFunc(pods, func(pod freshness.Pod) bool { return pod.Restarted }); i >= 0 {
		s.Soak.RestartedPod = pods[i].Name
	}
	return &s
}

// soakingPods returns the Pods that have to last, the longest steady first. It leaves out as many as scaling has added since the restart,
// or a busy autoscaler would begin the soak again for ever.
func (s *input) soakingPods() (pods []freshness.Pod) {
	hasUnrelatedUnready := len(s.unready)+len(s.notReadyNodes) > 0
	for _, pod := range s.facts.Pods {
		belowPartition := s.Rollout.Partitioned && !s.isNew(&pod)
		ignored := pod.NotReady && hasUnrelatedUnready
		if pod.Terminating() || belowPartition || ignored {
			continue
		}
		if pod.NotReady {
			pod.StableSince = s.now
		}
		pod.StableSince = timeutil.Latest(pod.StableSince, pod.ScheduledAt)
		pods = append(pods, pod)
	}
	slices.SortStableFunc(pods, func(a, b freshness.Pod) int { return a.StableSince.Compare(b.StableSince) })
	if before := s.Restart.Before; before != nil {
		return pods[:min(len(pods), max(1, int(before.Replicas)))]
	}
	return pods
}

// assessSoak assesses KICK's own restart during its soak. A newer change waits for the soak, which the other workloads need, unless that
// change may fix the Pods or replaces the content that they try.
func assessSoak(s *input) Assessment {
	a := s.is(Soaking)
	stale := s.undelivered(s.Changes)
	containerRestarted := s.Soak.RestartedPod != ""
	underTest := requeststatus.Changes(s.status.Causes)
	replaced := slices.ContainsFunc(stale, func(result *freshness.ChangeResult) bool { return !underTest[result.Source].IsZero() })
	shouldInterrupt := containerRestarted || replaced || manualRestartInterrupts(s)
	if len(stale) > 0 && shouldInterrupt && !s.Rollout.ReleaseInProgress {
		a = needsRestart(a, stale)
		a.Situation = RestartDuringRollout
		a.MayFixPods = containerRestarted
		return a
	}
	lastProgress := s.Restart.StartedAt.Time
	if record := s.Progress.Record; record != nil {
		lastProgress = timeutil.Latest(lastProgress, record.MadeAt.Time)
	}
	deadline := lastProgress.Add(s.facts.Policy.RolloutDeadline() + s.facts.Policy.CanarySoak())
	if containerRestarted && !s.Rollout.Paused && s.now.After(deadline) {
		return stuckWithDiagnosis(s)
	}
	return a
}

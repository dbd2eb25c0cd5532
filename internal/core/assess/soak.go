package assess

import (
	"slices"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// withSoak returns the input of a canary whose rollout is done with the rest of its soak, or with the record that the soak is over.
func (s input) withSoak() *input {
	if !s.Stamp.Written() || !s.Restart.Soaking || !s.RolloutDone {
		return &s
	}
	ignoreNotReady := len(s.UnrelatedNotReady)+len(s.NotReadyNodes) > 0
	s.Soak = s.rollout().Soak(s.facts.Policy.CanarySoak(), s.Restart.Before, ignoreNotReady)
	if !s.Soak.Pending() {
		soaked := *s.Restart
		soaked.Soaking = false
		s.Restart = &soaked
	}
	return &s
}

// assessSoak assesses KICK's own restart during its soak. A newer change waits for the soak, which the other workloads need, unless that
// change may fix the Pods or replaces the content that they try.
func assessSoak(s *input) Assessment {
	a := s.is(Soaking)
	stale := s.undelivered(s.RequiredChanges)
	containerRestarted := s.Soak.RestartedPod != ""
	underTest := requeststatus.Changes(s.status.Causes)
	replaced := slices.ContainsFunc(stale, func(result *freshness.ChangeResult) bool { return !underTest[result.Source].IsZero() })
	shouldInterrupt := containerRestarted || replaced || manualRestartInterrupts(s)
	if len(stale) > 0 && shouldInterrupt && !s.facts.Rollout.ReleaseInProgress {
		a = needsRestart(s, a, stale)
		a.Situation = RestartDuringRollout
		a.MayFixPods = containerRestarted
		return a
	}
	lastProgress := s.Restart.StartedAt.Time
	if record := s.Progress.Record; record != nil {
		lastProgress = timeutil.Latest(lastProgress, record.MadeAt.Time)
	}
	deadline := lastProgress.Add(s.facts.Policy.RolloutDeadline() + s.facts.Policy.CanarySoak())
	if containerRestarted && !s.facts.Rollout.Paused && s.now.After(deadline) {
		return stuckWithDiagnosis(s)
	}
	return a
}

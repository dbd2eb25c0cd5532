package assess

import (
	"slices"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// RolloutBlocker says why a rollout that stands still needs a person. The zero value stands for a rollout that may go on by itself.
type RolloutBlocker struct {
	// CannotStart is true if the new Pods cannot start, whatever the sources contain.
	CannotStart bool
	// Pod names an outdated Pod that is down. The workload's controller replaces no Pod until somebody deletes it.
	Pod string
}

// withBlocker adds the impasse to the assessment of an incomplete rollout. The workload's status does not show that a Pod has begun to
// block the rollout, so KICK keeps looking while a Pod is not ready.
func withBlocker(a Assessment) Assessment {
	s := a.input
	stalled := s.facts.Diagnosis.Checked || s.Rollout.Failed
	if !stalled || s.facts.Revision == nil {
		return a
	}
	// The Pods of all releases of an Argo Rollout count as new, so its stable Pods say nothing about its canary.
	othersStarted := s.anyNew(hasReadSources) && !s.Rollout.HasReleases
	a.Blocker.CannotStart = s.anyNew(cannotStart) && !othersStarted
	if !s.Rollout.OrderedReady && s.facts.Eviction.BlockedMessage() == "" {
		return a
	}
	if i := slices.IndexFunc(s.facts.Pods, s.downAndOutdated); i >= 0 {
		a.Blocker.Pod = s.facts.Pods[i].Name
	}
	a.RecheckAt = timeutil.Earliest(a.RecheckAt, s.now.Add(maxDiagnoseAfter))
	return a
}

// downAndOutdated reports whether a Pod is unready for another reason than a start that takes its usual time, and its replacement would
// have another template or newer content.
func (s *input) downAndOutdated(pod freshness.Pod) bool {
	if !pod.NotReady || pod.Terminating() {
		return false
	}
	overdue := !pod.StartedAt.IsZero() && !s.now.Before(pod.StartedAt.Add(startupTime(s)))
	down := pod.Failing || pod.CannotStart || overdue
	isStale := func(r freshness.PodResult) bool {
		return r.Name == pod.Name && r.Reason == freshness.ScheduledBeforeChange
	}
	outdated := !s.isNew(&pod) || s.results.Of(s.Changes).AnyPod(isStale)
	return down && outdated
}

// unlessBlocked does not let Pods that lack a change wait in silence for somebody else's rollout that is at an impasse.
func unlessBlocked(a Assessment) Assessment {
	s := a.input
	if a.Situation != OtherRollout || len(s.results.Of(s.Changes).NotInPods()) == 0 {
		return a
	}
	if a = withBlocker(a); a.Blocker != (RolloutBlocker{}) {
		a.Situation = OtherRolloutBlocked
		a.RecheckAt = timeutil.Earliest(a.RecheckAt, s.now.Add(maxDiagnoseAfter))
	}
	return a
}

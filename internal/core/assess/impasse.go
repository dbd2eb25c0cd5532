package assess

import (
	"slices"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/instant"
)

// Impasse says why a rollout that stands still needs a person. The zero value stands for a rollout that may go on by itself.
type Impasse struct {
	// CannotStart is true if the new Pods cannot start, whatever the sources contain.
	CannotStart bool
	// Pod names an outdated Pod that is down. The workload's controller replaces no Pod until somebody deletes it.
	Pod string
}

// withImpasse adds the impasse to the assessment of an incomplete rollout. The workload's status does not show that a Pod has begun to
// block the rollout, so KICK keeps looking while a Pod is not ready.
func withImpasse(a Assessment) Assessment {
	s := a.subject
	standsStill := s.facts.Obstacle.Asked || s.Rollout.Failed
	if !standsStill || s.facts.Revision == nil {
		return a
	}
	// The Pods of all releases of an Argo Rollout count as new, so its stable Pods say nothing about its canary.
	othersStarted := s.anyNew(reachedSources) && !s.Rollout.Evicts
	a.Impasse.CannotStart = s.anyNew(cannotStart) && !othersStarted
	if !s.Rollout.Ordered && s.facts.Eviction.Blocked() == "" {
		return a
	}
	if i := slices.IndexFunc(s.facts.Pods, s.downAndOutdated); i >= 0 {
		a.Impasse.Pod = s.facts.Pods[i].Name
	}
	a.LookAt = instant.Earliest(a.LookAt, s.now.Add(stillness))
	return a
}

// downAndOutdated reports whether a Pod is unready for another reason than a start that takes its usual time, and its replacement would
// have another template or newer content.
func (s *subject) downAndOutdated(pod freshness.Pod) bool {
	if !pod.Unready || pod.Terminating() {
		return false
	}
	overdue := !pod.StartedAt.IsZero() && !s.now.Before(pod.StartedAt.Add(startupTime(s)))
	down := pod.Failing || pod.CannotStart || overdue
	lacksChange := func(r freshness.Reading) bool { return r.Name == pod.Name && r.Ground == freshness.Older }
	outdated := !s.isNew(&pod) || s.results.Of(s.Changes).Any(lacksChange)
	return down && outdated
}

// unlessBlocked does not let Pods that lack a change wait in silence for somebody else's rollout that is at an impasse.
func unlessBlocked(a Assessment) Assessment {
	s := a.subject
	if a.Situation != OtherRollout || len(s.results.Of(s.Changes).NotInPods()) == 0 {
		return a
	}
	if a = withImpasse(a); a.Impasse != (Impasse{}) {
		a.Situation, a.LookAt = Blocked, instant.Earliest(a.LookAt, s.now.Add(stillness))
	}
	return a
}

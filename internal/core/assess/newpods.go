package assess

import (
	"cmp"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/instant"
)

// The Pods of the current revision show whether a change could fix an incomplete rollout. Pods that run and fail may have read bad
// content. Pods that never started have read nothing, so a restart would only bury the revision that `kubectl rollout undo` returns to.

const (
	// slowStart is how long a new Pod may run without becoming ready while it lacks a change.
	slowStart = time.Minute
	// The status of a workload does not show that a new Pod crashes. lookForFix is the pause between two looks while a change waits
	// that could fix the Pod, and lookForCrash the pause otherwise.
	lookForFix, lookForCrash = 10 * time.Second, 30 * time.Second
)

func (s *subject) isNew(pod *freshness.Pod) bool {
	return !pod.Terminating() && s.facts.Revision.Has(pod.Origin)
}

// anyNew reports whether a Pod of the current revision matches.
func (s *subject) anyNew(matches func(*freshness.Pod) bool) bool {
	return slices.ContainsFunc(s.facts.Pods, func(pod freshness.Pod) bool { return s.isNew(&pod) && matches(&pod) })
}

func crashing(pod *freshness.Pod) bool    { return pod.Crashing }
func cannotStart(pod *freshness.Pod) bool { return pod.CannotStart }
func unready(pod *freshness.Pod) bool     { return pod.Unready }

// reachedSources reports whether a Pod has come as far as reading its sources.
func reachedSources(pod *freshness.Pod) bool { return !pod.StartedAt.IsZero() || pod.Failing }

// fixDue reports whether a restart for the stale changes may interrupt the rollout, because a new Pod that lacks one of them crashes or
// is overdue. It also returns when to look again, zero if no such Pod is unready.
func fixDue(s *subject, stale freshness.Lines) (due bool, again time.Time) {
	for _, line := range stale {
		for _, pod := range line.Readings {
			if pod.Ground != freshness.Older || !pod.Unready || !s.isNew(pod.Pod) {
				continue
			}
			again = instant.Earliest(again, s.now.Add(lookForFix))
			if pod.Crashing {
				return true, again
			}
			if pod.StartedAt.IsZero() {
				continue
			}
			overdue := instant.Plausible(s.now, pod.ScheduledAt, pod.StartedAt).Add(startupTime(s))
			if !s.now.Before(overdue) {
				return true, again
			}
			again = instant.Earliest(again, overdue)
		}
	}
	return false, again
}

// startupTime is how long a new Pod may need to become ready. If even the quickest ready Pod needed longer than slowStart, the
// application is slow, and frequent changes must not interrupt each of its rollouts.
func startupTime(s *subject) time.Duration {
	var quickest time.Duration
	for _, pod := range s.facts.Pods {
		// A Pod that has lost its readiness and recovered shows the time of the recovery.
		if took := pod.ReadyAfter; took > 0 && took < s.facts.Scope.RolloutDeadline() {
			quickest = min(cmp.Or(quickest, took), took)
		}
	}
	return max(slowStart, quickest*3/2)
}

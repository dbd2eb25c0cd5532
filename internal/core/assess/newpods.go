package assess

import (
	"cmp"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// The Pods of the current revision show whether a change could fix an incomplete rollout. Pods that run and fail may have read bad
// content. Pods that never started have read nothing, so a restart would only bury the revision that `kubectl rollout undo` returns to.

const (
	// minStartupTime is how long a new Pod may run without becoming ready while it lacks a change.
	minStartupTime = time.Minute
	// The status of a workload does not show that a new Pod crashes. fixRecheckInterval is the pause between two looks while a change waits
	// that could fix the Pod, and crashRecheckInterval the pause otherwise.
	fixRecheckInterval, crashRecheckInterval = 10 * time.Second, 30 * time.Second
)

func (s *input) isNew(pod *freshness.Pod) bool {
	return !pod.Terminating() && s.facts.Revision.Has(pod.Origin)
}

// anyNew reports whether a Pod of the current revision matches.
func (s *input) anyNew(matches func(*freshness.Pod) bool) bool {
	return slices.ContainsFunc(s.facts.Pods, func(pod freshness.Pod) bool { return s.isNew(&pod) && matches(&pod) })
}

func isCrashing(pod *freshness.Pod) bool  { return pod.Crashing }
func cannotStart(pod *freshness.Pod) bool { return pod.CannotStart }
func isUnready(pod *freshness.Pod) bool   { return pod.NotReady }

// hasReadSources reports whether a Pod has come as far as reading its sources.
func hasReadSources(pod *freshness.Pod) bool { return !pod.StartedAt.IsZero() || pod.Failing }

// mayFixNewPods reports whether a restart for the stale changes may interrupt the rollout, because a new Pod that lacks one of them crashes or
// is overdue. It also returns when to look again, zero if no such Pod is unready.
func mayFixNewPods(s *input, stale freshness.ChangeResults) (due bool, recheckAt time.Time) {
	for _, result := range stale {
		for _, pod := range result.Pods {
			if pod.Reason != freshness.ScheduledBeforeChange || !pod.NotReady || !s.isNew(pod.Pod) {
				continue
			}
			recheckAt = timeutil.Earliest(recheckAt, s.now.Add(fixRecheckInterval))
			if pod.Crashing {
				return true, recheckAt
			}
			if pod.StartedAt.IsZero() {
				continue
			}
			overdue := timeutil.LatestNotInFuture(s.now, pod.ScheduledAt, pod.StartedAt).Add(startupTime(s))
			if !s.now.Before(overdue) {
				return true, recheckAt
			}
			recheckAt = timeutil.Earliest(recheckAt, overdue)
		}
	}
	return false, recheckAt
}

// startupTime is how long a new Pod may need to become ready. If even the quickest ready Pod needed longer than minStartupTime, the
// application is slow, and frequent changes must not interrupt each of its rollouts.
func startupTime(s *input) time.Duration {
	var fastest time.Duration
	for _, pod := range s.facts.Pods {
		// A Pod that has lost its readiness and recovered shows the time of the recovery.
		if took := pod.ReadyAfter; took > 0 && took < s.facts.Policy.RolloutDeadline() {
			fastest = min(cmp.Or(fastest, took), took)
		}
	}
	return max(minStartupTime, fastest*3/2)
}

package assess

import (
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/stored"
)

// otherRollout assesses an incomplete rollout that the request does not follow. A change waits while that rollout makes progress,
// unless it may fix the new Pods. A manual restart does not wait: people ask for one when Pods hang, and only time tells a Pod that hangs
// from one that starts.
func otherRollout(s *subject) Assessment {
	if s.Rollout.Failed {
		return otherStuck(s)
	}
	pace := paceOf(s, otherStep)
	if pace.unexplained {
		return s.needs(NeedObstacle)
	}
	s = s.paced(pace)
	if pace.stuck || manualOvertakes(s) {
		return otherStuck(s)
	}
	stale := s.results.Of(s.Changes).NotInTemplate().NotInPods()
	if len(stale) == 0 || s.facts.Revision == nil {
		return s.until(OtherRollout, pace.again)
	}
	mayFix, lookAgain := fixDue(s, stale)
	if mayFix || replacesNoPod(s, stale) {
		return needsRestart(s.is(Stale), stale)
	}
	return s.until(OtherRollout, instant.Earliest(pace.again, lookAgain))
}

// replacesNoPod reports whether a workload is incomplete only because it is scaling up or has failing Pods. No rollout is then going to
// replace the Pods that lack a change.
func replacesNoPod(s *subject, stale freshness.Lines) bool {
	if !s.Rollout.Degraded() {
		return false
	}
	inOrder := !s.Rollout.Unordered || lastAreDown(s.facts.Pods)
	scalingUp := s.Rollout.Filling && inOrder
	return scalingUp || stale.Any(failing)
}

// overStuck restarts over a stuck rollout, unless none of its Pods has come as far as reading the sources. A person may do so anyway.
func overStuck(s *subject, stale freshness.Lines) Assessment {
	if s.anyNew(reachedSources) || manualOvertakes(s) {
		return withImpasse(needsRestart(s.is(Stale), stale))
	}
	if !s.facts.Obstacle.Asked { // The message names what keeps the Pods from starting.
		return s.needs(NeedObstacle)
	}
	return withImpasse(s.until(Blocked, s.now.Add(stillness)))
}

// otherStuck restarts over a stuck rollout if a change is newer than its template and a Pod lacks that change. The age of the template is
// not enough, because a lost Pod or a moved partition makes an old rollout incomplete again.
func otherStuck(s *subject) Assessment {
	newer := s.results.Of(s.Changes).NotInTemplate()
	deadline := s.Changes.Latest().Add(s.facts.Scope.RolloutDeadline())
	ownFailed := s.Stamp == OnTemplate && s.Rollout.Failed
	switch stale := newer.NotInPods(); {
	case len(stale) > 0:
		return overStuck(s, stale)
	case !ownFailed:
		return unlessFresh(s, OtherRollout)
	case len(newer) == 0:
		return s.is(OtherRollout)
	case s.now.Before(deadline): // The Pods were replaced, or have waited for the change. They get one deadline to become ready.
		return s.until(OtherRollout, deadline)
	default:
		return stuck(s)
	}
}

// manualOvertakes reports whether the current rollout may leave Pods that are older than a manual restart.
func manualOvertakes(s *subject) bool {
	if !s.facts.Scope.Managed() || s.facts.Revision == nil {
		return false
	}
	return len(s.results.Of(stored.Wish(s.Manual)).NotInTemplate().NotInPods()) > 0
}

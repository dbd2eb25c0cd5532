package assess

import (
	"github.com/kick-dev/kick/internal/core/stored"
)

// otherRollout assesses an incomplete rollout that the request does not follow. A change waits while that rollout makes progress. A
// manual restart does not: people ask for one when Pods hang, and only time tells a Pod that hangs from one that starts.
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
	if s.Rollout.Degraded() && s.facts.Revision != nil { // No rollout is going to replace the Pods that lack a change.
		stale := s.results.Of(s.Changes).NotInTemplate().NotInPods()
		inOrder := !s.Rollout.Unordered || lastAreDown(s.facts.Pods)
		scalingUp := s.Rollout.Filling && inOrder
		if stale.Any(failing) {
			return needsRestart(s.is(Stale), stale)
		}
		if scalingUp && len(stale) > 0 {
			return needsRestart(s.is(Stale), stale)
		}
	}
	return s.until(OtherRollout, pace.again)
}

// otherStuck restarts over a stuck rollout if a change is newer than its template and a Pod lacks that change. The age of the template is
// not enough, because a lost Pod or a moved partition makes an old rollout incomplete again.
func otherStuck(s *subject) Assessment {
	newer := s.results.Of(s.Changes).NotInTemplate()
	deadline := s.Changes.Latest().Add(s.facts.Scope.RolloutDeadline())
	ownFailed := s.Stamp == OnTemplate && s.Rollout.Failed
	switch stale := newer.NotInPods(); {
	case len(stale) > 0:
		return needsRestart(s.is(Stale), stale)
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

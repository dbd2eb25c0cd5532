package assess

import (
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/stored"
)

// otherRollout assesses an incomplete rollout that the request does not follow. A change waits while that rollout makes progress. A
// restart by hand does not: people ask for one when Pods hang, and only time tells a Pod that hangs from one that starts.
func otherRollout(s *subject) Assessment {
	if s.Rollout.Failed {
		return otherStuck(s)
	}
	pace, wish := paceOf(s, otherStep), judgeWish(s)
	switch s = s.paced(pace); {
	case pace.need != NeedNothing:
		return s.needs(pace.need)
	case needFor[wish.Outcome] != NeedNothing:
		return s.needs(needFor[wish.Outcome])
	case pace.stuck, wish.Outcome == freshness.Stale:
		return otherStuck(s)
	case s.Rollout.Degraded() && s.evidence.Revision != nil: // No rollout is going to replace the Pods that lack a change.
		verdict, _ := judgeIncomplete(s)
		if verdict.Outcome != freshness.Fresh && !s.evidence.PodsRead {
			return s.needs(NeedPods)
		}
		scales := s.Rollout.Filling && (!s.Rollout.Unordered || lastAreDown(s.evidence.Pods))
		if scales && verdict.Outcome == freshness.Stale || freshness.Failing(verdict.Stale, s.evidence.Pods) {
			return stalePods(s, verdict)
		}
	}
	return s.until(OtherRollout, pace.again)
}

// otherStuck calls for a restart over a stuck rollout if a change is newer than its template and a Pod lacks that change. The age of
// the template is not enough, because a lost Pod or a moved partition makes an old rollout incomplete again.
func otherStuck(s *subject) Assessment {
	verdict, older := judgeIncomplete(s)
	deadline := s.Changes.Latest().Add(s.facts.Scope.RolloutDeadline())
	switch ownFailed := s.Stamp == OnTemplate && s.Rollout.Failed; {
	case verdict.Outcome == freshness.NeedsPods:
		return s.needs(NeedPods)
	case verdict.Outcome == freshness.Stale:
		return stalePods(s, verdict)
	case !ownFailed:
		return unlessFresh(s, OtherRollout)
	case !older:
		return s.is(OtherRollout)
	case s.now.Before(deadline): // The Pods were replaced, or have waited for the change. They get one deadline to become ready.
		return s.until(OtherRollout, deadline)
	default:
		return stuck(s)
	}
}

// judgeIncomplete judges the Pods against the changes that are newer than their template, and reports whether there are any.
func judgeIncomplete(s *subject) (verdict freshness.Verdict, older bool) {
	template := freshness.JudgeTemplate(s.Changes, s.evidence)
	if template.Outcome != freshness.Stale {
		return template, false
	}
	return freshness.Judge(template.Stale, s.evidence), true
}

// judgeWish reports whether the present rollout leaves Pods that are older than a person's wish.
func judgeWish(s *subject) freshness.Verdict {
	if s.Wish == nil || !s.facts.Scope.Managed() || s.evidence.RevisionRead && s.evidence.Revision == nil {
		return freshness.Verdict{Outcome: freshness.Fresh}
	}
	verdict := freshness.JudgeTemplate(stored.Wish(s.Wish), s.evidence)
	if verdict.Outcome == freshness.Stale {
		return freshness.JudgePods(verdict.Stale, s.evidence)
	}
	return verdict
}

package assess

import (
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/stored"
)

// ended assesses a workload whose request has ended, or that has none.
func ended(s *subject, ttl time.Duration) Assessment {
	if !s.facts.Scope.Managed() {
		if s.Wish != nil && s.status.ObservedGeneration < s.facts.RequestGeneration {
			return s.is(Unmanaged) // A person has just asked, and deserves an answer.
		}
		return s.is(AtRest)
	}
	if opening := stored.Reopening(s.status, s.Changes); len(opening) > 0 && s.status != noRequest {
		return open(s.reopened(opening))
	}
	if s.status == noRequest && !s.Adoption.At.IsZero() {
		return open(s.reopened(nil)) // The request has to remember the meeting.
	}
	if s.Stage == stored.Failed {
		return failed(s, ttl)
	}
	return leftBehind(s)
}

// leftBehind looks for stale Pods that no open request knows of. The workload came into scope after a change, an older release called
// its Pods fresh, or its template went back to that of the Pods below a partition. A rollback of KICK's own restart is respected.
func leftBehind(s *subject) Assessment {
	ending := NoRestartNeeded
	if s.Stage == stored.Succeeded {
		ending = ownEnding(s)
	}
	a := withLeftovers(s.is(AtRest), s.Changes, ending)
	if s.Stamp != Undecided || !s.Rollout.Complete || s.evidence.Earlier.Carries(s.Changes) && !s.evidence.PodsRead {
		return a
	}
	verdict := freshness.Verdict{Outcome: freshness.Stale, Stale: s.Changes}
	if s.Rollout.Partial { // No finding lasts under a partition, and the template is cheaper to judge than the Pods.
		verdict = freshness.JudgeTemplate(s.Changes, s.evidence)
	}
	if verdict.Outcome == freshness.Stale {
		verdict = judge(verdict.Stale, s.evidence)
	}
	switch verdict.Outcome {
	case freshness.Stale:
		return open(s.reopened(verdict.Stale))
	case freshness.Fresh:
		a.Found = freshFinding(s)
		return a
	default:
		return s.needs(needFor[verdict.Outcome])
	}
}

// failed assesses a failed request. It ends well once the restart completes after all, or another rollout brings the change.
func failed(s *subject, ttl time.Duration) Assessment {
	if s.Rollout.Unlisted {
		return s.needs(NeedPods)
	}
	changes := s.andCovered()
	if s.Rollout.Complete && !s.Rollout.OnDelete {
		// Judging the template is enough. Judging Pods would cost a list at every update of a workload that stays rolled back.
		switch outcome := freshness.JudgeTemplate(changes, s.evidence).Outcome; {
		case outcome == freshness.NeedsRevision:
			return s.needs(NeedRevision)
		case outcome == freshness.Fresh && s.Stamp == OnTemplate:
			return carried(s, s.Changes, ownEnding(s))
		case outcome == freshness.Fresh:
			return carried(s, s.Changes, NoRestartNeeded)
		}
	}
	failure := withLeftovers(s.is(Failed), changes, NoRestartNeeded)
	if at := s.status.CompletedAt; at == nil || s.now.Before(at.Add(ttl)) || !s.Rollout.Complete {
		return failure
	}
	switch verdict := judge(changes, s.evidence); verdict.Outcome {
	case freshness.Stale:
	case freshness.Fresh:
		failure.Situation = FailureObsolete
	default:
		return s.needs(needFor[verdict.Outcome])
	}
	return failure
}

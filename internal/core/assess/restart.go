package assess

import (
	"time"

	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/stored"
)

const (
	// quickRollout is how long KICK does not follow the steps of a rollout. Most rollouts end sooner, and each step would cost a write.
	quickRollout = 30 * time.Second
	// MaxAttempts is how often a stamp that somebody removes is issued again.
	MaxAttempts = 3
	// removalPause is the pause before a removed stamp is issued again for the first time; it triples each time.
	removalPause = 10 * time.Second
)

// ownRollout assesses the rollout of KICK's own stamp.
func ownRollout(s *subject) Assessment {
	switch {
	case s.Rollout.OnDelete:
		return replacement(s)
	case s.Soak.Pending():
		return ownSoak(s)
	case s.Rollout.Complete:
		if a := rolledOut(s, ownEnding(s)); a.Situation != Stale || !s.Rollout.Releasing {
			return a
		}
		return s.is(OtherRollout) // The next restart of an Argo Rollout waits for its release.
	case s.Rollout.Failed:
		return ownStuck(s)
	case s.Rollout.Paused:
		return s.is(PausedMidway)
	}
	a, stale := underWay(s), s.results.Of(s.Changes).NotInTemplate()
	if a.Situation != OwnRollout {
		return a
	}
	mayFix, lookAgain := fixDue(s, stale)
	if mayFix || manualOvertakes(s) {
		a = needsRestart(a, stale)
		a.Situation, a.MayFix = Overtaking, mayFix
		return a
	}
	a.LookAt = instant.Earliest(a.LookAt, lookAgain)
	return a
}

// underWay follows KICK's own rollout for as long as it makes progress.
func underWay(s *subject) Assessment {
	if slow := s.Restart.StartedAt.Add(min(quickRollout, s.facts.Scope.RolloutDeadline()/2)); s.now.Before(slow) {
		return s.until(OwnRollout, slow)
	}
	pace, crashes := paceOf(s, ownStep), s.anyNew(crashing)
	switch {
	case pace.unexplained, crashes && !s.facts.Obstacle.Asked:
		return s.needs(NeedObstacle)
	case pace.stuck:
		return ownStuck(s.paced(pace))
	}
	a := s.paced(pace).until(OwnRollout, pace.again)
	if a.Crashing = crashes; s.anyNew(unready) {
		a.LookAt = instant.Earliest(a.LookAt, s.now.Add(lookForCrash))
	}
	return withImpasse(a)
}

// replacement follows a rollout whose Pods somebody else replaces, so it has no deadline. Pods that come later start with the current
// content anyway, so a change during the wait needs no further stamp.
func replacement(s *subject) Assessment {
	changes := s.andCovered()
	if !s.Rollout.Complete || len(s.undelivered(changes)) > 0 {
		return s.is(AwaitingReplacement)
	}
	return upToDate(s, changes, ownEnding(s))
}

// ownStuck assesses a rollout of KICK's that makes no progress. A newer change may fix it, and needs a restart if a Pod lacks that change.
// Pods that were replaced or have waited for the change get one deadline to become ready.
func ownStuck(s *subject) Assessment {
	newer := s.results.Of(s.Changes).NotInTemplate()
	if stale := newer.NotInPods(); len(stale) > 0 {
		return overStuck(s, stale)
	}
	if deadline := newer.Changes().Latest().Add(s.facts.Scope.RolloutDeadline()); s.now.Before(deadline) {
		return s.until(OwnRollout, deadline)
	}
	return stuck(s)
}

// stuck makes sure that the failure can name its cause.
func stuck(s *subject) Assessment {
	if !s.facts.Obstacle.Asked {
		return s.needs(NeedObstacle)
	}
	return s.is(Stuck)
}

// stampGone assesses a restart whose stamp somebody has removed. Only time tells a person from a tool: tools act within moments, people
// after they have seen new Pods fail. The pause for a tool grows with each attempt, and the last attempt has none.
func stampGone(s *subject) Assessment {
	late := !s.now.Before(s.Restart.StartedAt.Add(quickRollout))
	midway := s.Stage == stored.RollingOut || s.Stage == stored.PausedMidway
	byPerson := s.Stamp == Removed && late && midway && !s.Rollout.Evicts // Removing restartAt brings no old Pod back.
	if byPerson && len(s.Open) == 0 {
		return takenBack(s)
	}
	pause := removalPause
	for range s.Restart.Attempts {
		pause *= 3
	}
	if next := s.Restart.StartedAt.Add(pause); s.Restart.Attempts < MaxAttempts && s.now.Before(next) {
		return s.issued().until(StampRemoved, next)
	}
	return unstamped(s.issued())
}

// takenBack assesses a restart whose stamp a person has removed. That was a rollback unless the new template delivers the change.
func takenBack(s *subject) Assessment {
	lacked := s.results.Of(s.Changes).NotInPods()
	switch {
	case s.facts.Revision == nil && s.Rollout.Paused:
		return unstamped(s) // A new template has no revision before the Deployment is resumed.
	case s.facts.Revision == nil:
		return underWay(s) // The workload's controller has yet to see the template, which may be a new one.
	case len(lacked.NotInTemplate()) > 0:
		return s.is(RolledBack)
	default:
		return unstamped(s)
	}
}

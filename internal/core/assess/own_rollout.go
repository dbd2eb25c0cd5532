package assess

import (
	"time"

	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

const (
	// trackProgressAfter is how long KICK does not follow the steps of a rollout. Most rollouts end sooner, and each step would cost a write.
	trackProgressAfter = 30 * time.Second
	// crashRecheckInterval applies while a new Pod is not ready. The workload's status does not show that a Pod crashes.
	crashRecheckInterval = 30 * time.Second
	// MaxAttempts is how often a stamp that somebody removes is issued again.
	MaxAttempts = 3
	// removalBackoff is the pause before a removed stamp is issued again for the first time; it triples each time.
	removalBackoff = 10 * time.Second
)

// assessOwnRollout assesses the rollout of KICK's own stamp.
func assessOwnRollout(s *input) Assessment {
	switch {
	case s.facts.Rollout.OnDelete:
		return assessOnDelete(s)
	case s.Soak.Pending():
		return assessSoak(s)
	case s.RolloutDone:
		if a := assessCompleteRollout(s, ownCompletion(s)); a.Situation != Stale || !s.facts.Rollout.ReleaseInProgress {
			return a
		}
		return s.is(OtherRollout) // The next restart of an Argo Rollout waits for its release.
	case s.RolloutFailed:
		return assessOwnStuck(s)
	case s.facts.Rollout.Paused:
		return s.is(PausedDuringRestart)
	}
	a := assessInProgress(s)
	if a.Situation != OwnRollout {
		return a
	}
	stale := s.RequiredResults().NotInTemplate()
	mayFix, recheckAt := s.rollout().MayFixNewPods(stale)
	if mayFix || manualRestartInterrupts(s) {
		a = needsRestart(s, a, stale)
		a.Situation = RestartDuringRollout
		a.MayFixPods = mayFix
		return a
	}
	a.RecheckAt = timeutil.Earliest(a.RecheckAt, recheckAt)
	return a
}

// assessInProgress follows KICK's own rollout for as long as it makes progress.
func assessInProgress(s *input) Assessment {
	if slow := s.Restart.StartedAt.Add(min(trackProgressAfter, s.facts.Policy.RolloutDeadline()/2)); s.now.Before(slow) {
		return s.until(OwnRollout, slow)
	}
	own := s.rollout()
	check := own.CheckOwn(s.Progress.Record, s.Restart.StartedAt.Time)
	crashing := own.NewPodCrashing()
	switch {
	case check.NeedsDiagnosis, crashing && !s.facts.Diagnosis.Checked:
		return s.needs(NeedDiagnosis)
	case check.Stuck:
		return assessOwnStuck(s.withProgress(check.Update))
	}
	a := s.withProgress(check.Update).until(OwnRollout, check.RecheckAt)
	a.Crashing = crashing
	if own.NewPodNotReady() {
		a.RecheckAt = timeutil.Earliest(a.RecheckAt, s.now.Add(crashRecheckInterval))
	}
	return withBlocker(s, a)
}

// assessOnDelete follows a rollout whose Pods somebody else replaces, so it has no deadline. Pods that come later start with the current
// content anyway, so a change during the wait needs no further stamp.
func assessOnDelete(s *input) Assessment {
	changes := s.changesWithCovered()
	if !s.RolloutDone || len(s.undelivered(changes)) > 0 {
		return s.is(AwaitingReplacement)
	}
	return upToDate(s, changes, ownCompletion(s))
}

// assessOwnStuck assesses a rollout of KICK's that makes no progress. A newer change may fix it, and needs a restart if a Pod lacks that change.
// Pods that were replaced or have waited for the change get one deadline to become ready.
func assessOwnStuck(s *input) Assessment {
	newer := s.RequiredResults().NotInTemplate()
	if stale := newer.NotInPods(); len(stale) > 0 {
		return restartOverStuckRollout(s, stale)
	}
	if deadline := newer.Changes().Latest().Add(s.facts.Policy.RolloutDeadline()); s.now.Before(deadline) {
		return s.until(OwnRollout, deadline)
	}
	return stuckWithDiagnosis(s)
}

// stuckWithDiagnosis makes sure that the failure can name its cause.
func stuckWithDiagnosis(s *input) Assessment {
	if !s.facts.Diagnosis.Checked {
		return s.needs(NeedDiagnosis)
	}
	return s.is(Stuck)
}

// assessRemovedStamp assesses a restart whose stamp somebody has removed. Only time tells a person from a tool: tools act within moments, people
// after they have seen new Pods fail. The pause for a tool grows with each attempt, and the last attempt has none.
func assessRemovedStamp(s *input) Assessment {
	late := !s.now.Before(s.Restart.StartedAt.Add(trackProgressAfter))
	duringRollout := s.Stage == requeststatus.RollingOut || s.Stage == requeststatus.PausedDuringRollout
	removedByUser := s.Stamp == Removed && late && duringRollout
	restoresOldPods := !s.facts.Rollout.RestartsByEviction
	if removedByUser && restoresOldPods && len(s.UncoveredChanges) == 0 {
		return assessRollback(s)
	}
	backoff := removalBackoff
	for range s.Restart.Attempts {
		backoff *= 3
	}
	if next := s.Restart.StartedAt.Add(backoff); s.Restart.Attempts < MaxAttempts && s.now.Before(next) {
		return s.withStampIssued().until(StampRemoved, next)
	}
	return assessWithoutOwnRollout(s.withStampIssued())
}

// assessRollback assesses a restart whose stamp a person has removed. That was a rollback unless the new template delivers the change.
func assessRollback(s *input) Assessment {
	missed := s.RequiredResults().NotInPods()
	switch {
	case s.facts.Revision == nil && s.facts.Rollout.Paused:
		return assessWithoutOwnRollout(s) // A new template has no revision before the Deployment is resumed.
	case s.facts.Revision == nil:
		return assessInProgress(s) // The workload's controller has yet to see the template, which may be a new one.
	case len(missed.NotInTemplate()) > 0:
		return s.is(RolledBack)
	default:
		return assessWithoutOwnRollout(s)
	}
}

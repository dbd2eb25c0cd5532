package assess

import (
	"time"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Known limit: if you correct a source after a failed restart and the correction does not help, KICK reports the new failure up to
// rolloutDeadline later.

const (
	// trackProgressAfter is how long KICK waits before it tracks the progress of a rollout. Most rollouts end sooner, and each step would
	// cost a status write.
	trackProgressAfter = 30 * time.Second
	// crashRecheckInterval applies while a new Pod is not ready. The workload's status does not show that a Pod crashes.
	crashRecheckInterval = 30 * time.Second
)

// assessOwnRollout assesses the rollout of KICK's own stamp.
func assessOwnRollout(in *input) Assessment {
	switch {
	case in.facts.Rollout.OnDelete:
		return assessOnDelete(in)
	case in.Soak.Pending():
		return assessSoak(in)
	case in.RolloutDone:
		return assessOwnDone(in)
	case in.RolloutFailed:
		return assessOwnStuck(in)
	case in.facts.Rollout.Paused:
		return in.is(PausedDuringRestart)
	}
	a := assessInProgress(in)
	if a.Situation != OwnRollout {
		return a
	}
	stale := in.RequiredResults().NotInTemplate().NotInPods()
	mayFix, recheckAt := in.rollout().MayFixNewPods(stale)
	if mayFix || manualRestartInterrupts(in) {
		a = needsRestart(in, a, stale)
		a.Situation = RestartDuringRollout
		a.MayFixPods = mayFix
		return a
	}
	a.RecheckAt = timeutil.Earliest(a.RecheckAt, recheckAt)
	return a
}

// assessOwnDone assesses KICK's own rollout once it has no Pod left to replace.
func assessOwnDone(in *input) Assessment {
	a := assessCompleteRollout(in, ownCompletion(in))
	switch {
	case a.Situation == Draining:
		a.Progress = in.rollout().LastStep(in.Progress.Record)
	case a.Situation == Stale && in.facts.Rollout.ReleaseInProgress:
		return in.is(OtherRollout) // The next restart of an Argo Rollout waits for its release.
	}
	return a
}

// assessInProgress follows KICK's own rollout for as long as it makes progress.
func assessInProgress(in *input) Assessment {
	if slow := in.Restart.StartedAt.Add(min(trackProgressAfter, in.facts.Policy.RolloutDeadline()/2)); in.now.Before(slow) {
		return in.until(OwnRollout, slow)
	}
	own := in.rollout()
	check := own.CheckOwn(in.Progress.Record, in.Restart.StartedAt.Time)
	crashing := in.Readiness.Crashing()
	switch {
	case check.NeedsDiagnosis, crashing && !in.facts.Diagnosis.Checked:
		return in.needs(NeedDiagnosis)
	case check.Stuck && in.mayResumeSoak(check.Record):
		check.RecheckAt = in.now.Add(crashRecheckInterval)
	case check.Stuck:
		return assessOwnStuck(in.withProgress(check.Update))
	}
	a := in.withProgress(check.Update).until(OwnRollout, check.RecheckAt)
	a.Crashing = crashing
	if own.NewPodNotReady() {
		a.RecheckAt = timeutil.Earliest(a.RecheckAt, in.now.Add(in.facts.Rollout.PollInterval(crashRecheckInterval)))
	}
	return withBlocker(in, a)
}

// assessOwnStuck assesses a rollout of KICK's that makes no progress. A newer change may fix it, and needs a restart if a Pod lacks that
// change. Pods that were replaced or have waited for the change get one deadline to become ready.
func assessOwnStuck(in *input) Assessment {
	newer := in.RequiredResults().NotInTemplate()
	if stale := newer.NotInPods(); len(stale) > 0 {
		return restartOverStuckRollout(in, stale)
	}
	if deadline := newer.Changes().Latest().Add(in.facts.Policy.RolloutDeadline()); in.now.Before(deadline) {
		return in.until(OwnRollout, deadline)
	}
	return stuckWithDiagnosis(in)
}

// stuckWithDiagnosis makes sure that the failure can name its cause.
func stuckWithDiagnosis(in *input) Assessment {
	if !in.facts.Diagnosis.Checked {
		return in.needs(NeedDiagnosis)
	}
	return in.is(Stuck)
}

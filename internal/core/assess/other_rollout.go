package assess

import (
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/progress"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// assessOtherRollout assesses an incomplete rollout that the request does not follow. A change waits while that rollout makes progress,
// unless the change may fix the new Pods. A manual restart does not wait: users request one when Pods hang, and only time distinguishes a
// Pod that hangs from a Pod that is starting.
func assessOtherRollout(in *input) Assessment {
	if in.RolloutFailed {
		return assessOtherStuck(in)
	}
	check := in.rollout().CheckOther(in.Progress.Record, in.wasPaused())
	if check.NeedsDiagnosis {
		return in.needs(NeedDiagnosis)
	}
	in = in.withProgress(check.Update)
	if check.Stuck || manualRestartInterrupts(in) {
		return assessOtherStuck(in)
	}
	stale := in.RequiredResults().NotInTemplate().NotInPods()
	if len(stale) == 0 || in.facts.Revision == nil {
		return in.until(OtherRollout, check.RecheckAt)
	}
	mayFix, recheckAt := in.rollout().MayFixNewPods(stale)
	if mayFix || replacesNoPod(in, stale) {
		return needsRestart(in, in.is(Stale), stale)
	}
	return in.until(OtherRollout, timeutil.Earliest(check.RecheckAt, recheckAt))
}

// replacesNoPod reports whether a workload is incomplete only because it is scaling up or has failing Pods. No rollout is then going to
// replace the Pods that lack a change.
func replacesNoPod(in *input, stale freshness.ChangeResults) bool {
	if !in.facts.Rollout.Degraded() {
		return false
	}
	return in.rollout().OnlyScalingUp() || stale.AnyPod(isFailing)
}

// restartOverStuckRollout restarts during a stuck rollout if one of the new Pods has come as far as reading the sources. A manual restart
// goes ahead in any case.
func restartOverStuckRollout(in *input, stale freshness.ChangeResults) Assessment {
	if in.rollout().NewPodHasReadSources() || manualRestartInterrupts(in) {
		return withBlocker(in, needsRestart(in, in.is(Stale), stale))
	}
	if !in.facts.Diagnosis.Checked { // The message names what keeps the Pods from starting.
		return in.needs(NeedDiagnosis)
	}
	return withBlocker(in, in.until(OtherRolloutBlocked, in.now.Add(progress.MaxDiagnoseAfter)))
}

// assessOtherStuck restarts during somebody else's stuck rollout if a change is newer than the template and a Pod lacks that change. The
// age of the template is not enough, because a lost Pod or a moved partition makes an old rollout incomplete again.
func assessOtherStuck(in *input) Assessment {
	newer := in.RequiredResults().NotInTemplate()
	deadline := in.RequiredChanges.Latest().Add(in.facts.Policy.RolloutDeadline())
	ownFailed := in.Stamp == OnTemplate && in.RolloutFailed
	switch stale := newer.NotInPods(); {
	case len(stale) > 0:
		return restartOverStuckRollout(in, stale)
	case !ownFailed, len(newer) == 0 && len(in.RequiredResults().NotInPods()) > 0:
		return assessStuckDelivery(in)
	case in.now.Before(deadline): // The Pods were replaced, or have waited for the change. They get one deadline to become ready.
		return in.until(OtherRollout, deadline)
	default:
		return stuckWithDiagnosis(in)
	}
}

// assessStuckDelivery assesses a stuck rollout whose new Pods have all changes. A restart would only repeat that rollout.
func assessStuckDelivery(in *input) Assessment {
	switch {
	case len(in.RequiredResults().NotInPods()) == 0 && !in.owesSoak():
		return upToDate(in, in.RequiredChanges, NoRestartNeeded)
	case !in.facts.Diagnosis.Checked:
		return in.needs(NeedDiagnosis)
	default:
		return withBlocker(in, in.until(OtherRolloutBlocked, in.now.Add(progress.MaxDiagnoseAfter)))
	}
}

// manualRestartInterrupts reports whether the current rollout may leave Pods that are older than a manual restart.
func manualRestartInterrupts(in *input) bool {
	if !in.facts.Policy.Managed() || in.facts.Revision == nil {
		return false
	}
	return len(in.Results.Of(requeststatus.ManualAsChange(in.PendingManual)).NotInTemplate().NotInPods()) > 0
}

// withBlocker adds what blocks an incomplete rollout.
func withBlocker(in *input, a Assessment) Assessment {
	evictionsBlocked := in.facts.Eviction.BlockedMessage() != ""
	current := in.rollout()
	blocker, recheckAt := current.Blocker(in.RequiredResults(), evictionsBlocked)
	stalled := current.Stalled(a.Progress.Record)
	a.Blocker = blocker
	// Under a tight quota, even a rollout that moves has Pods refused until an old Pod is gone.
	a.Blocker.PodsRefused = in.facts.Diagnosis.PodsRefused && stalled
	if stalled && in.followsOwnStamp() {
		a.Blocker.StillDown = in.Readiness.BlockingMember()
	}
	a.Standstill = a.Blocker != progress.Blocker{} && !current.NewPodNotReady()
	// Such a rollout keeps its slot under the concurrency limits. If the controller is down, all rollouts begin together when it is back.
	a.Blocker.NotBegun = !a.Blocker.CannotStart && current.NotBegun(a.Progress.Record)
	a.RecheckAt = timeutil.Earliest(a.RecheckAt, recheckAt)
	return a
}

// unlessBlocked reports a blocked rollout of somebody else, so that stale Pods do not wait for it unnoticed.
func unlessBlocked(in *input, a Assessment) Assessment {
	if a.Situation != OtherRollout || len(in.RequiredResults().NotInPods()) == 0 {
		return a
	}
	a = withBlocker(in, a)
	if a.Blocker != (progress.Blocker{}) {
		a.Situation = OtherRolloutBlocked
		a.RecheckAt = timeutil.Earliest(a.RecheckAt, in.now.Add(progress.MaxDiagnoseAfter))
	}
	return a
}

// withCrashesOfCanary keeps checking the Pods of a canary whose restart another rollout has taken over.
func withCrashesOfCanary(in *input, a Assessment) Assessment {
	if !in.IsCanary() || !in.Stamp.Gone() {
		return a
	}
	a.Crashing = in.Readiness.Crashing()
	if in.rollout().NewPodNotReady() {
		a.RecheckAt = timeutil.Earliest(a.RecheckAt, in.now.Add(in.facts.Rollout.PollInterval(crashRecheckInterval)))
	}
	return a
}

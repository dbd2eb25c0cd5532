package assess

import (
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/progress"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// assessOtherRollout assesses an incomplete rollout that the request does not follow. A change waits while that rollout makes progress,
// unless it may fix the new Pods. A manual restart does not wait: people ask for one when Pods hang, and only time tells a Pod that hangs
// from one that starts.
func assessOtherRollout(s *input) Assessment {
	if s.RolloutFailed {
		return assessOtherStuck(s)
	}
	check := s.rollout().CheckOther(s.Progress.Record, s.wasPaused())
	if check.NeedsDiagnosis {
		return s.needs(NeedDiagnosis)
	}
	s = s.withProgress(check.Update)
	if check.Stuck || manualRestartInterrupts(s) {
		return assessOtherStuck(s)
	}
	stale := s.RequiredResults().NotInTemplate().NotInPods()
	if len(stale) == 0 || s.facts.Revision == nil {
		return s.until(OtherRollout, check.RecheckAt)
	}
	mayFix, recheckAt := s.rollout().MayFixNewPods(stale)
	if mayFix || replacesNoPod(s, stale) {
		return needsRestart(s, s.is(Stale), stale)
	}
	return s.until(OtherRollout, timeutil.Earliest(check.RecheckAt, recheckAt))
}

// replacesNoPod reports whether a workload is incomplete only because it is scaling up or has failing Pods. No rollout is then going to
// replace the Pods that lack a change.
func replacesNoPod(s *input, stale freshness.ChangeResults) bool {
	if !s.facts.Rollout.Degraded() {
		return false
	}
	return s.rollout().OnlyScalingUp() || stale.AnyPod(isFailing)
}

// restartOverStuckRollout restarts over a stuck rollout, unless none of its Pods has come as far as reading the sources. A person may do so anyway.
func restartOverStuckRollout(s *input, stale freshness.ChangeResults) Assessment {
	if s.rollout().NewPodHasReadSources() || manualRestartInterrupts(s) {
		return withBlocker(s, needsRestart(s, s.is(Stale), stale))
	}
	if !s.facts.Diagnosis.Checked { // The message names what keeps the Pods from starting.
		return s.needs(NeedDiagnosis)
	}
	return withBlocker(s, s.until(OtherRolloutBlocked, s.now.Add(progress.MaxDiagnoseAfter)))
}

// assessOtherStuck restarts over a stuck rollout if a change is newer than its template and a Pod lacks that change. The age of the template is
// not enough, because a lost Pod or a moved partition makes an old rollout incomplete again.
func assessOtherStuck(s *input) Assessment {
	newer := s.RequiredResults().NotInTemplate()
	deadline := s.RequiredChanges.Latest().Add(s.facts.Policy.RolloutDeadline())
	ownFailed := s.Stamp == OnTemplate && s.RolloutFailed
	switch stale := newer.NotInPods(); {
	case len(stale) > 0:
		return restartOverStuckRollout(s, stale)
	case !ownFailed:
		return unlessFresh(s, OtherRollout)
	case len(newer) == 0:
		return s.is(OtherRollout)
	case s.now.Before(deadline): // The Pods were replaced, or have waited for the change. They get one deadline to become ready.
		return s.until(OtherRollout, deadline)
	default:
		return stuckWithDiagnosis(s)
	}
}

// manualRestartInterrupts reports whether the current rollout may leave Pods that are older than a manual restart.
func manualRestartInterrupts(s *input) bool {
	if !s.facts.Policy.Managed() || s.facts.Revision == nil {
		return false
	}
	return len(s.Results.Of(requeststatus.ManualAsChange(s.PendingManual)).NotInTemplate().NotInPods()) > 0
}

// withBlocker adds what blocks an incomplete rollout.
func withBlocker(s *input, a Assessment) Assessment {
	evictionsBlocked := s.facts.Eviction.BlockedMessage() != ""
	blocker, recheckAt := s.rollout().Blocker(s.RequiredResults(), evictionsBlocked)
	a.Blocker = blocker
	a.RecheckAt = timeutil.Earliest(a.RecheckAt, recheckAt)
	return a
}

// unlessBlocked does not let stale Pods wait in silence for somebody else's rollout that cannot continue.
func unlessBlocked(s *input, a Assessment) Assessment {
	if a.Situation != OtherRollout || len(s.RequiredResults().NotInPods()) == 0 {
		return a
	}
	a = withBlocker(s, a)
	if a.Blocker != (progress.Blocker{}) {
		a.Situation = OtherRolloutBlocked
		a.RecheckAt = timeutil.Earliest(a.RecheckAt, s.now.Add(progress.MaxDiagnoseAfter))
	}
	return a
}

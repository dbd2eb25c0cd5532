package assess

import (
	"time"

	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// idle reports whether the Pods cannot change the situation. Otherwise stale Pods may exist that no open request knows of: the workload
// came into scope after a change, or its template went back to that of the Pods below a partition.
func idle(s *input) bool {
	// The restartAt of an Argo Rollout may lie far ahead, and its status stays incomplete until then.
	mayBeScheduled := s.facts.Rollout.SchedulesRestarts && s.facts.Rollout.Missing == 0
	switch {
	case !s.Stage.Ended():
		return false
	case !s.facts.Policy.Managed():
		return true
	case s.TemplateUsedElsewhere:
		return !keepsOwnPods(s)
	case len(s.reopeningChanges()) > 0, s.Stage == requeststatus.Failed, s.startsAdoption():
		return false
	case s.Stamp != NoStamp:
		return true // The restart covers all changes. If somebody has rolled it back, KICK respects that.
	case !s.RolloutDone && !mayBeScheduled:
		return true
	default:
		return len(s.RequiredChanges.Without(s.facts.Checked)) == 0
	}
}

// assessEnded assesses a workload whose request has ended, or that has none.
func assessEnded(s *input, ttl time.Duration) Assessment {
	justRequested := s.PendingManual != nil && s.status.ObservedGeneration < s.facts.RequestGeneration
	switch reopenedBy := s.reopeningChanges(); {
	case !s.facts.Policy.Managed() && justRequested:
		return s.is(Unmanaged) // The person deserves an answer.
	case !s.facts.Policy.Managed():
		return s.is(NothingToDo)
	case len(reopenedBy) > 0, s.startsAdoption():
		return assessOpen(s.reopened(reopenedBy))
	case s.Stage == requeststatus.Failed:
		return assessFailed(s, ttl)
	}
	completion := NoRestartNeeded
	if s.Stage == requeststatus.Succeeded {
		completion = ownCompletion(s)
	}
	a := withRemainingPods(s, s.is(NothingToDo), s.RequiredChanges, completion)
	if idle(s) {
		return a
	}
	if stale := s.undelivered(s.RequiredChanges); len(stale) > 0 {
		return assessOpen(s.reopened(stale.Changes()))
	}
	a.Checked = permanentlyChecked(s)
	return a
}

// assessFailed assesses a failed request. It ends well once the restart completes after all, or another rollout delivers the change.
func assessFailed(s *input, ttl time.Duration) Assessment {
	changes := s.changesWithCovered()
	failure := withRemainingPods(s, s.is(Failed), changes, NoRestartNeeded)
	if !s.RolloutDone || s.Soak.Pending() {
		return failure
	}
	if !s.facts.Rollout.OnDelete && len(s.Results.Of(changes).NotInTemplate()) == 0 {
		if s.Stamp == OnTemplate {
			return upToDate(s, s.RequiredChanges, ownCompletion(s))
		}
		return upToDate(s, s.RequiredChanges, NoRestartNeeded)
	}
	expired := s.status.CompletedAt != nil && !s.now.Before(s.status.CompletedAt.Add(ttl))
	if expired && len(s.undelivered(changes)) == 0 {
		failure.Situation = FailureObsolete
	}
	return failure
}

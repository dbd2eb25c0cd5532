package assess

import (
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// idle reports whether the Pods cannot change the situation. Otherwise stale Pods may exist that no open request knows of: a policy
// selected the workload only after a change, or its template went back to the template of the Pods below a partition.
func idle(in *input) bool {
	// After a rollback or with OnDelete, the removal of a partition replaces none of the Pods that were below it.
	mayHaveKeptPods := in.Stamp == Removed && !in.facts.Rollout.Partitioned
	mayHaveKeptPods = mayHaveKeptPods || in.facts.Rollout.OnDelete
	switch {
	case !in.Stage.Ended():
		return false
	case !in.facts.Policy.Managed():
		return true
	case in.TemplateUsedElsewhere:
		return !keepsOwnPods(in)
	case len(in.reopeningChanges()) > 0, in.Stage == requeststatus.Failed, in.startsAdoption():
		return false
	case in.Stamp != NoStamp && !mayHaveKeptPods && !in.hasUnlistedChecks():
		return true // The restart covers all changes. If somebody has rolled it back above a partition, KICK respects that.
	case midRollout(in) && in.status != noRequest:
		return true
	default:
		return len(in.RequiredChanges.Without(in.facts.Checked)) == 0
	}
}

// midRollout reports whether Pods are being replaced, or are missing. The restartAt of an Argo Rollout may lie far ahead, and its status
// stays incomplete until then.
func midRollout(in *input) bool {
	mayBeScheduled := in.facts.Rollout.SchedulesRestarts && in.facts.Rollout.Missing == 0
	return !in.RolloutDone && !mayBeScheduled
}

// assessEnded assesses a workload whose request has ended, or that has none.
func assessEnded(in *input) Assessment {
	justRequested := in.PendingManual != nil && in.status.ObservedGeneration < in.facts.RequestGeneration
	switch reopenedBy := in.reopeningChanges(); {
	case !in.facts.Policy.Managed() && justRequested:
		return in.is(Unmanaged) // The user who requested the restart needs a result.
	case !in.facts.Policy.Managed():
		return in.is(NothingToDo)
	case len(reopenedBy) > 0, in.startsAdoption():
		return assessOpen(in.reopened(reopenedBy))
	case in.Stage == requeststatus.Failed:
		return assessFailed(in)
	}
	completion := NoRestartNeeded
	if in.Stage == requeststatus.Succeeded {
		completion = ownCompletion(in)
	}
	a := withRemainingPods(in, in.is(NothingToDo), in.RequiredChanges, completion)
	if idle(in) {
		return a
	}
	stale := in.undelivered(in.RequiredChanges)
	if midRollout(in) {
		stale = nextRestartChanges(in) // The rollout may never end, and only a request can tell the user.
	}
	if len(stale) > 0 {
		return assessOpen(in.reopened(stale.Changes()))
	}
	a.Checked = permanentlyChecked(in)
	return a
}

// assessFailed assesses a failed request. The failure ends when a rollout is complete and has left no stale Pod.
func assessFailed(in *input) Assessment {
	changes := in.changesWithCovered()
	inTemplate := !in.facts.Rollout.OnDelete && len(in.Results.Of(changes).NotInTemplate()) == 0
	delivered := inTemplate || len(in.undelivered(changes)) == 0
	switch {
	case !in.RolloutDone, in.Soak.Pending(), !delivered:
		return withRemainingPods(in, in.is(Failed), changes, NoRestartNeeded)
	case in.Stamp == OnTemplate:
		return upToDate(in, in.RequiredChanges, ownCompletion(in))
	default:
		return upToDate(in, in.RequiredChanges, NoRestartNeeded)
	}
}

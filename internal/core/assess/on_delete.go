package assess

import "github.com/kick-dev/kick/internal/core/progress"

// assessOnDelete follows a rollout whose Pods somebody else replaces, so it has no deadline. A Pod of an outdated revision is replaced
// anyway, so a change during the wait needs a further stamp only if a Pod of the current revision lacks it.
func assessOnDelete(in *input) Assessment {
	if in.facts.Policy.Managed() && in.rollout().NewPodLacks(in.Results.Of(in.UncoveredChanges).NotInTemplate()) {
		return needsRestart(in, in.is(Stale), in.undelivered(in.RequiredChanges))
	}
	changes := in.changesWithCovered()
	unready := in.unreadyPods()
	if !in.RolloutDone || len(in.undelivered(changes)) > 0 {
		return awaitPods(in, unready.Counting())
	}
	a := upToDate(in, changes, ownCompletion(in))
	if a.Situation != Fresh || !a.Completion.Restarted() {
		return a
	}
	if counting := unready.Counting(); len(counting) > 0 {
		a = awaitPods(in, counting)
		a.AwaitedPods = counting
		return a
	}
	a.Unverified.NotReadyPods = unready.Descriptions()
	return a
}

// awaitPods finds a new Pod that does not become ready, or is refused. Users must not be told to delete the healthy Pods then.
func awaitPods(in *input, counting progress.UnreadyPods) Assessment {
	a := in.is(AwaitingReplacement)
	if len(counting) == 0 {
		return a
	}
	onlyAbsent := counting[0].Name == "" && len(in.facts.Pods) < int(in.facts.Rollout.Replicas) && in.facts.Revision != nil
	if onlyAbsent && !in.facts.Diagnosis.Checked {
		return in.needs(NeedDiagnosis)
	}
	a.Blocker.PodsRefused = onlyAbsent && in.facts.Diagnosis.PodsRefused
	a.OverduePod = in.rollout().OverdueNewPod(counting)
	a.RecheckAt = in.now.Add(crashRecheckInterval)
	return a
}

// keepsOldPods reports whether Pods of an earlier template run under OnDelete, whose rollout counts as done all the same.
func (in *input) keepsOldPods() bool { return in.facts.Rollout.OnDelete && !in.rollout().AllPodsNew() }

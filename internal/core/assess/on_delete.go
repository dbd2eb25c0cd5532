package assess

import (
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/progress"
)

// assessOnDelete follows a rollout whose Pods somebody else replaces, so it has no deadline. A Pod of an outdated revision is replaced
// anyway, so a change during the wait needs a further stamp only if a Pod of the current revision lacks it.
func assessOnDelete(in *input) Assessment {
	if in.facts.Policy.Managed() && in.rollout().NewPodLacks(in.Results.Of(in.UncoveredChanges).NotInTemplate()) {
		return needsRestart(in, in.is(Stale), in.undelivered(in.RequiredChanges))
	}
	changes := in.changesWithCovered()
	if undelivered := in.undelivered(changes); len(undelivered) > 0 {
		return awaitPods(in, undelivered)
	}
	a := upToDate(in, changes, ownCompletion(in))
	podsAreReady := in.RolloutDone && len(in.Readiness.Counting) == 0
	if podsAreReady || a.Situation == Draining {
		return a
	}
	waiting := awaitPods(in, nil)
	if unblocked := waiting.Need == NeedNothing && waiting.Blocker == (progress.Blocker{}); unblocked && a.Situation == Soaking {
		a.RecheckAt = waiting.RecheckAt
		return a
	}
	return waiting
}

// Replacement is what the restart of an OnDelete workload waits for.
type Replacement struct {
	// OldPodsRemain is true while a Pod lacks a change.
	OldPodsRemain bool
	// AwaitedPods have to become ready before the restart ends, and before a user deletes another ready Pod.
	AwaitedPods progress.UnreadyPods
	// UnreadyOldPods serve nobody, and may need the change to become ready. A user can delete them at any time.
	UnreadyOldPods []string
}

// MayDeletePods reports whether the next step is that a user deletes an old Pod.
func (r Replacement) MayDeletePods() bool { return r.OldPodsRemain && len(r.AwaitedPods) == 0 }

// awaitPods finds what keeps a Pod from becoming ready, or from being created.
func awaitPods(in *input, undelivered freshness.ChangeResults) Assessment {
	pods := in.Readiness
	a := in.is(AwaitingReplacement)
	a.Replacement = Replacement{
		OldPodsRemain: len(undelivered) > 0, AwaitedPods: pods.Counting, UnreadyOldPods: pods.Unready.ToDelete(undelivered),
	}
	absent := pods.Unready.Without(progress.AddedByScaling).AnyAbsent()
	if absent { // Even if the Pod was absent before the restart, Kubernetes may not create the next Pod either.
		a.Replacement.AwaitedPods = pods.Unready
	}
	switch {
	case len(a.Replacement.AwaitedPods) == 0, in.facts.Revision == nil:
		return a
	case !in.facts.Diagnosis.Checked:
		return in.needs(NeedDiagnosis)
	}
	a.Blocker = progress.Blocker{PodsRefused: absent && in.facts.Diagnosis.PodsRefused, BeforeGap: pods.PodBeforeGap()}
	a.RecheckAt = in.now.Add(in.facts.Rollout.PollInterval(crashRecheckInterval))
	return a
}

// keepsOldPods reports whether Pods of an earlier template run under OnDelete, whose rollout counts as done all the same.
func (in *input) keepsOldPods() bool { return in.facts.Rollout.OnDelete && !in.rollout().AllPodsNew() }

package canary

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Trials are stored results of canaries in one namespace, in the order of their starts. Package trial says how each comes about.
type Trials []v1alpha1.Trial

// Where returns a new list with the trials that match.
func (t Trials) Where(matches func(v1alpha1.Trial) bool) Trials {
	return slices.DeleteFunc(slices.Clone(t), func(trial v1alpha1.Trial) bool { return !matches(trial) })
}

// Of returns the trials of one source.
func (t Trials) Of(source sourceref.Source) Trials {
	return t.Where(func(trial v1alpha1.Trial) bool { return SourceOf(trial) == source })
}

// By returns the trials of one workload.
func (t Trials) By(id ID) Trials {
	return t.Where(func(trial v1alpha1.Trial) bool { return trial.Kind == id.Kind && trial.Name == id.Name })
}

// Since returns the trials of a change and of later ones. The Pods of a later trial have that change too.
func (t Trials) Since(change time.Time) Trials {
	return t.Where(func(trial v1alpha1.Trial) bool { return !trial.Change.ChangedAt.Time.Before(change) })
}

// SourceOf returns the source of a trial.
func SourceOf(trial v1alpha1.Trial) sourceref.Source {
	return sourceref.Source{Kind: trial.Change.Kind, Name: trial.Change.Name}
}

// withResult returns a peer with the result of its trials, of which there is at least one. One success is enough.
func (p Peer) withResult(trials Trials, input Input) Peer {
	last := trials[len(trials)-1]
	p.RestartedAt = trials[0].StartedAt.Time
	p.Crashing = last.Troubled
	switch {
	case slices.ContainsFunc(trials, input.accepts):
		p.State = Passed
	case last.Result == v1alpha1.TrialFailed:
		p.State = Failed
	default:
		p.State = Restarting
	}
	return p
}

// lostCanaries lists the workloads that have done badly with a change, and are no longer among its consumers. Deleting such a canary, or
// taking it out of a policy, does not clear its failure. A consumer that was deployed with the change and has passed does.
func (s SourceConsumers) lostCanaries(change time.Time, input Input) (peers []Peer) {
	for _, trial := range s.Trials {
		id := ID{Namespace: s.Namespace, Kind: trial.Kind, Name: trial.Name}
		failed := trial.Troubled && trial.Change.ChangedAt.Time.Equal(change)
		if !failed || slices.ContainsFunc(s.Trials.By(id).Since(change), input.accepts) {
			continue
		}
		provesChange := func(other v1alpha1.Trial) bool {
			return other.Result == v1alpha1.TrialPassed && other.Stamp == "" && other.Change.ChangedAt.Time.Equal(change)
		}
		replacesIt := func(c Consumer) bool { return c.ID == id || slices.ContainsFunc(s.Trials.By(c.ID), provesChange) }
		if !slices.ContainsFunc(s.Consumers, replacesIt) {
			peers = append(peers, Peer{ID: id, State: Failed, RestartedAt: trial.StartedAt.Time, NoRequest: true})
		}
	}
	return peers
}

// accepts reports whether a trial lets the workload being checked follow.
func (i Input) accepts(trial v1alpha1.Trial) bool {
	return trial.Result == v1alpha1.TrialPassed || i.hasProceed(trial)
}

// hasProceed reports whether a user has run kubectl kick proceed for a trial. Under a cluster policy with canaries, that needs an override.
func (i Input) hasProceed(trial v1alpha1.Trial) bool {
	if trial.Proceed == nil {
		return false
	}
	override := trial.Proceed.Override && !i.OverrideUnchecked
	return !i.Policy.AfterOverride(override, trial.Proceed.ClusterOverride).ClusterRequiresCanaries()
}

package canary

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// supersededLimit is how many superseded trials in a row show that a source keeps changing. Fewer may be corrections of a mistake.
const supersededLimit = 3

// Trials are stored results of canaries in one namespace, in the order of their starts. Package trial says how each comes about.
type Trials []v1alpha1.Trial

// Where returns a new list with the trials that match.
func (t Trials) Where(matches func(v1alpha1.Trial) bool) (found Trials) {
	for _, trial := range t {
		if matches(trial) {
			found = append(found, trial)
		}
	}
	return found
}

// Of returns the trials of one source.
func (t Trials) Of(source sourceref.Source) Trials {
	return t.Where(func(trial v1alpha1.Trial) bool { return SourceOf(trial) == source })
}

// By returns the trials that one workload has made. A skipped trial is none of them.
func (t Trials) By(id ID) Trials {
	return t.Where(func(trial v1alpha1.Trial) bool { return id.IsCanaryOf(trial) && !IsSkipped(trial) })
}

// IsCanaryOf reports whether a trial of the workload's namespace is about the workload.
func (id ID) IsCanaryOf(trial v1alpha1.Trial) bool {
	return trial.Kind == id.Kind && trial.Name == id.Name
}

// about returns the trials that decide on one workload with one change. A skipped trial has no Pods, so it covers no earlier change.
func (t Trials) about(id ID, change time.Time) Trials {
	return t.Since(change).Where(func(trial v1alpha1.Trial) bool {
		skipsOther := IsSkipped(trial) && !trial.Change.ChangedAt.Time.Equal(change)
		return id.IsCanaryOf(trial) && !skipsOther
	})
}

// Since returns the trials of a change and of later ones. The Pods of a later trial have that change too.
func (t Trials) Since(change time.Time) Trials {
	return t.Where(func(trial v1alpha1.Trial) bool { return !trial.Change.ChangedAt.Time.Before(change) })
}

// Unresolved returns the trials that have not passed, and past which no user has proceeded.
func (t Trials) Unresolved() Trials {
	return t.Where(func(trial v1alpha1.Trial) bool { return trial.Result != v1alpha1.TrialPassed && !trial.HasProceed() })
}

// Suspect returns the trials whose change may be the cause if their canary lacks Pods.
func (t Trials) Suspect() Trials {
	return t.Unresolved().Where(func(trial v1alpha1.Trial) bool { return !trial.DownBefore })
}

// SourceOf returns the source of a trial.
func SourceOf(trial v1alpha1.Trial) sourceref.Source {
	return sourceref.Source{Kind: trial.Change.Kind, Name: trial.Change.Name}
}

// deployedWithChange reports whether the Pods of a trial got the change without a restart for that change. The ledger stores this as an
// empty stamp.
func deployedWithChange(trial v1alpha1.Trial) bool { return trial.Stamp == "" }

// withResult returns a peer with the result of its trials, of which there is at least one. One success is enough.
func (p Peer) withResult(trials Trials, input Input) Peer {
	last := trials[len(trials)-1]
	p.RestartedAt = trials[0].StartedAt.Time
	p.Crashing = last.Troubled
	switch proceed := input.proceedIn(trials); {
	case trials.passedBefore(time.Time{}):
		p.State = Passed
	case proceed != nil:
		p.State = Passed
		p.Proceed = proceed
	case last.Result == v1alpha1.TrialFailed:
		p.State = Failed
	default:
		p.State = Restarting
	}
	return p
}

// passedBefore reports whether one of the trials has passed before a time, zero for any time.
func (t Trials) passedBefore(limit time.Time) bool {
	return slices.ContainsFunc(t, func(trial v1alpha1.Trial) bool {
		inTime := limit.IsZero() || trial.PassedAt.Time.Before(limit)
		return trial.Result == v1alpha1.TrialPassed && inTime
	})
}

// FailedDuring reports whether a canary had trouble with the content of a period, and has not passed in that period.
func (t Trials) FailedDuring(period sourcerecord.Span) bool {
	return slices.ContainsFunc(t, func(trial v1alpha1.Trial) bool {
		return trial.Troubled && trial.Change.ChangedAt.Time.Equal(period.Since) && !Trials{trial}.passedBefore(period.Until)
	})
}

// SharedBy returns the trials on which other namespaces rely under a cluster policy. A trial of an older release does not say so. It
// counts once its namespace is gone, because nothing shows any more that it was no canary namespace. A trial whose policies are all
// gone counts too, because they may only have been renamed.
func (t Trials) SharedBy(policy string, existing []string, namespaceExists bool) Trials {
	return t.Where(func(trial v1alpha1.Trial) bool {
		if len(trial.SharedBy) == 0 {
			return !trial.Local && !namespaceExists
		}
		return slices.Contains(trial.SharedBy, policy) || isOrphaned(trial, existing)
	})
}

// Orphaned returns the trials on which other namespaces have relied, under policies that are all gone.
func (t Trials) Orphaned(existing []string) Trials {
	return t.Where(func(trial v1alpha1.Trial) bool { return isOrphaned(trial, existing) })
}

func isOrphaned(trial v1alpha1.Trial, existing []string) bool {
	exists := func(policy string) bool { return slices.Contains(existing, policy) }
	return len(trial.SharedBy) > 0 && !slices.ContainsFunc(trial.SharedBy, exists)
}

// supersededBy names a source whose changes keep the trials of one canary from ending the wait of the workload being checked, empty for
// none. A success with superseded content does not help a workload that needs the newest content.
func (t Trials) supersededBy(input Input) string {
	inARow := map[sourceref.Source]int{}
	for _, trial := range t {
		source := SourceOf(trial)
		ofUse := !trial.Superseded || input.ChangesToDeliver[source].IsZero()
		switch {
		case trial.StartedAt.Time.Before(input.OpenedAt):
		case trial.Troubled, trial.Result == v1alpha1.TrialPassed && ofUse:
			delete(inARow, source)
		case trial.Superseded:
			inARow[source]++
		}
	}
	for _, trial := range t {
		if source := SourceOf(trial); inARow[source] >= supersededLimit {
			return source.DisplayName()
		}
	}
	return ""
}

// lostCanaries lists the workloads that have done badly with the content of a period, and are no longer among its consumers. The period of
// the current content has no end. Deleting such a canary, taking it out of a policy, or pointing it at another key clears neither its
// failure nor a user's decision to proceed.
// A consumer that was deployed with the change and has passed replaces it.
func (s SourceConsumers) lostCanaries(period sourcerecord.Span, input Input) (peers []Peer) {
	ofChange := s.Trials.Where(func(trial v1alpha1.Trial) bool { return trial.Change.ChangedAt.Time.Equal(period.Since) })
	deployed := ofChange.Where(deployedWithChange)
	for _, trial := range ofChange {
		id := ID{Namespace: s.Namespace, Kind: trial.Kind, Name: trial.Name}
		own := s.Trials.about(id, period.Since)
		peer := Peer{ID: id, State: Failed, RestartedAt: trial.StartedAt.Time, RefusesProceed: true, Proceed: input.proceedIn(own)}
		if !period.Until.IsZero() { // A decision about later content says nothing about this content.
			peer.Proceed = input.proceedIn(Trials{trial})
		}
		replacesIt := func(c Consumer) bool {
			readsOtherKeys := !c.ChangedAt.IsZero() && c.ChangedAt.Before(period.Since)
			isStillPeer := c.ID == id && !readsOtherKeys
			return isStillPeer || deployed.By(c.ID).passedBefore(period.Until)
		}
		switch {
		case slices.ContainsFunc(s.Consumers, replacesIt):
		case slices.ContainsFunc(peers, func(listed Peer) bool { return listed.ID == id }): // It was skipped, and has restarted later.
		case peer.Proceed != nil:
			peer.State = Passed
			peers = append(peers, peer)
		case trial.Troubled && !own.passedBefore(period.Until):
			peers = append(peers, peer)
		}
	}
	return peers
}

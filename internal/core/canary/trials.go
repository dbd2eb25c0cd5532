package canary

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/stored"
)

// Peers are the workloads that share sources with the workload Self.
type Peers struct {
	Self ID
	Of   map[deps.Source]Shared
}

// Shared is a source with its managed consumers.
type Shared struct {
	Keys      observation.Keys
	Consumers []Consumer
}

// Question is what a workload brings to the trials.
type Question struct {
	Scope policy.Scope
	// Brings are the changes that its restart would bring.
	Brings freshness.Changes
	// Available is true if one of its Pods serves.
	Available bool
	// OverrideUnchecked is true where nothing checks who may override.
	OverrideUnchecked bool
	Now               time.Time
}

// Place returns the place of the workload in the trials of the changes that its restart brings. Without peers it has none.
func (p *Peers) Place(q Question) Verdict {
	if p == nil {
		return Verdict{}
	}
	var trials []Trial
	for _, source := range q.Brings.Newest() {
		shared := p.Of[source]
		shared.Consumers = slices.DeleteFunc(slices.Clone(shared.Consumers), func(c Consumer) bool { return !c.takesPart() })
		for _, at := range shared.lackedBy(p.Self, source, q) {
			for _, field := range shared.fields(q) {
				trial := Trial{Source: source, AtOnce: q.Scope.Canaries()}
				for _, consumer := range field.ableToTry(at) {
					change := freshness.Changes{source: cmp.Or(consumer.OwnDate, at)}
					trial.Peers = append(trial.Peers, consumer.peer(change, consumer.ID == p.Self, q))
				}
				trials = append(trials, trial)
			}
		}
	}
	return Judge(p.Self, trials, q.Scope.CanariesToPass())
}

// fields returns the groups of consumers that each need their canaries. A workload that only the namespace has brought in proves
// nothing to a cluster policy, so the consumers under such a policy form a group of their own.
func (s Shared) fields(q Question) []Shared {
	outside := func(c Consumer) bool { return !c.Scope.ClusterAsksForCanaries() }
	if !q.Scope.ClusterAsksForCanaries() || !slices.ContainsFunc(s.Consumers, outside) {
		return []Shared{s}
	}
	return []Shared{s, {Keys: s.Keys, Consumers: slices.DeleteFunc(slices.Clone(s.Consumers), outside)}}
}

// lackedBy dates the last change of the source for a workload, and earlier changes of other keys that the workload still lacks. A
// later change of one key does not replace the change of another.
func (s Shared) lackedBy(self ID, source deps.Source, q Question) []time.Time {
	dates := []time.Time{q.Brings[source]}
	i := slices.IndexFunc(s.Consumers, func(c Consumer) bool { return c.ID == self })
	if i < 0 || s.Consumers[i].Request == nil {
		return dates
	}
	status := &s.Consumers[i].Request.Status
	after, covered := stored.Coverage(status.CurrentRollout).Changes[source]
	if !covered {
		after = instant.Earliest(status.OpenSince(), q.Now).Add(-time.Minute) // A request opens a moment after its first change.
	}
	for _, key := range s.Keys {
		at := key.ChangedAt
		if s.Consumers[i].Reference.Reads(key.Name) && at.After(after) && at.Before(dates[0]) && !slices.ContainsFunc(dates, at.Equal) {
			dates = append(dates, at)
		}
	}
	return dates
}

// ableToTry lists the consumers that restart for a change. A consumer that reads none of the changed keys would prove nothing, so it
// counts only by its label, or if no consumer reads them.
func (s Shared) ableToTry(change time.Time) []Consumer {
	concerned := slices.DeleteFunc(slices.Clone(s.Consumers), func(c Consumer) bool { return c.ChangedAt.Before(change) })
	able := slices.DeleteFunc(slices.Clone(concerned), func(c Consumer) bool {
		reads := func(key observation.KeyRecord) bool {
			return key.ChangedAt.Equal(change) && c.Reference.Reads(key.Name)
		}
		return !c.Labelled && !slices.ContainsFunc(s.Keys, reads)
	})
	if slices.ContainsFunc(able, func(c Consumer) bool { return !c.Labelled }) {
		return able
	}
	return concerned
}

// waives reports whether a person lets the others follow this very restart. Against a cluster policy that takes an override.
func (q Question) waives(of *v1alpha1.KickRequest) bool {
	word := of.Spec.Proceed
	return word != nil && word.Stamp == of.Status.CurrentRollout.ID() &&
		!q.Scope.Despite(word.Override && !q.OverrideUnchecked, word.ClusterOverride).ClusterAsksForCanaries()
}

// Proceeded lists the canaries of a restart's changes that a person has let pass.
func (p *Peers) Proceeded(q Question) (passages []v1alpha1.CanaryPassage) {
	if p == nil {
		return nil
	}
	for _, source := range q.Brings.Newest() {
		for _, c := range p.Of[source].Consumers {
			if c.ID == p.Self || c.tryOf(freshness.Changes{source: cmp.Or(c.OwnDate, q.Brings[source])}) == nil || !q.waives(c.Request) {
				continue
			}
			word := c.Request.Spec.Proceed
			override := word.Override && !q.OverrideUnchecked
			passage := v1alpha1.CanaryPassage{Canary: c.String(), RequestedBy: word.RequestedBy, Override: override}
			if !slices.Contains(passages, passage) {
				passages = append(passages, passage)
			}
		}
	}
	slices.SortFunc(passages, func(a, b v1alpha1.CanaryPassage) int { return strings.Compare(a.Canary, b.Canary) })
	return passages
}

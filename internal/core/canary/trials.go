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
	// Copies holds the sources that cluster policies share between namespaces, once for each such policy.
	Copies map[deps.Source][]Copies
	// Pods holds the Pods of the canaries that were Unlisted.
	Pods map[ID][]freshness.Pod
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
	unseen := false
	for _, source := range q.Brings.Newest() {
		shared := p.Of[source]
		shared.Consumers = slices.DeleteFunc(slices.Clone(shared.Consumers), func(c Consumer) bool { return !c.takesPart() })
		for _, at := range shared.lackedBy(p.Self, source, q) {
			local := q // It keeps the policies whose canaries come from this namespace.
			for _, copies := range p.Copies[source] {
				isIt := func(other policy.Policy) bool { return other.Name == copies.Policy.Name }
				if !q.Scope.Where(isIt).Managed() {
					continue // An override bypasses the policy.
				}
				trial := p.sharedTrial(copies, source, at, q)
				if len(trial.canaries()) == 0 && !copies.Unseen {
					continue // The namespace chooses its own canaries.
				}
				trials, unseen = append(trials, trial), unseen || copies.Unseen
				local.Scope = local.Scope.Where(func(other policy.Policy) bool { return !isIt(other) })
			}
			for _, field := range shared.fields(local) {
				trials = append(trials, Trial{
					Source: source, Peers: peersOf(field.candidates(at), p.Self, source, local),
					ToPass: local.Scope.CanariesToPass(), AtOnce: local.Scope.Canaries(),
				})
			}
		}
	}
	verdict := Judge(p.Self, trials)
	verdict.CopiesUnseen = unseen
	return verdict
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

// candidate is a consumer that restarts for a change.
type candidate struct {
	*Consumer
	// change is the date of that change in the consumer's namespace.
	change time.Time
	// readsIt is true if the consumer reads one of the changed keys.
	readsIt bool
	// earlier is the last time in which the consumer's copy of a shared source had this content before, zero for never.
	earlier observation.Span
}

func (s Shared) candidates(change time.Time) (found []candidate) {
	for i := range s.Consumers {
		c := &s.Consumers[i]
		reads := func(key observation.KeyRecord) bool {
			return key.ChangedAt.Equal(change) && c.Reference.Reads(key.Name)
		}
		if !c.ChangedAt.Before(change) {
			found = append(found, candidate{Consumer: c, change: cmp.Or(c.OwnDate, change), readsIt: slices.ContainsFunc(s.Keys, reads)})
		}
	}
	return found
}

// peersOf says how far the candidates have come. One that reads none of the changed keys would prove nothing, so it counts only by its
// label, or if no candidate reads them.
func peersOf(candidates []candidate, self ID, source deps.Source, q Question) (peers []Peer) {
	anyReader := slices.ContainsFunc(candidates, func(c candidate) bool { return c.readsIt && !c.Labelled })
	for _, c := range candidates {
		if c.readsIt || c.Labelled || !anyReader {
			peers = append(peers, c.peer(freshness.Changes{source: c.change}, c.ID == self, q))
		}
	}
	return peers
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
		candidates := p.Of[source].candidates(q.Brings[source])
		for _, copies := range p.Copies[source] {
			candidates = append(candidates, copies.candidates(q.Brings[source])...)
		}
		for _, c := range candidates {
			if c.ID == p.Self || c.tryOf(freshness.Changes{source: c.change}) == nil || !q.waives(c.Request) {
				continue
			}
			word := c.Request.Spec.Proceed
			override := word.Override && !q.OverrideUnchecked
			passage := v1alpha1.CanaryPassage{Canary: c.String(), RequestedBy: word.RequestedBy, Override: override}
			if c.Namespace != p.Self.Namespace {
				passage.Canary = "in another namespace"
			}
			if !slices.Contains(passages, passage) {
				passages = append(passages, passage)
			}
		}
	}
	slices.SortFunc(passages, func(a, b v1alpha1.CanaryPassage) int { return strings.Compare(a.Canary, b.Canary) })
	return passages
}

package canary

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/policy"
)

// Forecast says who would go first with a change of each source under a policy, if all consumers were free to restart. It takes sources of
// one name for copies, and knows nothing of their content.
type Forecast struct {
	Policy    policy.Policy
	consumers map[deps.Source][]*prospect
}

// prospect is a consumer before any change.
type prospect struct {
	Peer
	scope policy.Scope
	// takesPart is true if it can be a canary or wait for one, selected if the policy applies to it, and supplies if its namespace may
	// supply the canaries of shared sources.
	takesPart, selected, supplies bool
}

// Add notes a consumer with the sources that count for it. Supplies is true if the policy's canaryNamespaces admit its namespace.
func (f *Forecast) Add(c *Consumer, supplies bool, sources []deps.Source) {
	if !c.Scope.Managed() || c.Rollout.Replicas == 0 {
		return
	}
	added := &prospect{Peer: c.in(Due), scope: c.Scope, takesPart: c.takesPart(), supplies: supplies}
	added.selected = slices.Contains(c.Scope.Names(), f.Policy.Name)
	if c.Rollout.OnDelete || c.Rollout.Paused {
		added.State = Held
	}
	if f.consumers == nil {
		f.consumers = map[deps.Source][]*prospect{}
	}
	for _, source := range sources {
		f.consumers[source] = append(f.consumers[source], added)
	}
}

// Order divides the consumers of a source into canaries and the workloads that wait for them.
type Order struct {
	Source      deps.Source
	First, Then []Peer
}

func orderOf(source deps.Source, all, candidates []Peer, canaries int) Order {
	first := Choose(candidates, canaries)
	isFirst := func(p Peer) bool {
		return slices.ContainsFunc(first, func(canary Peer) bool { return canary.ID == p.ID })
	}
	return Order{Source: source, First: first, Then: slices.DeleteFunc(all, isFirst)}
}

// Sources lists, in order, the consumed sources and those in the policy's sharedSources.
func (f *Forecast) Sources() []deps.Source {
	sources := slices.AppendSeq(slices.Clone(f.Policy.SharedSources), maps.Keys(f.consumers))
	slices.SortFunc(sources, func(a, b deps.Source) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name)) })
	return slices.Compact(sources)
}

// Across returns the order among all namespaces of the policy, as if the policy listed the source in sharedSources. It leaves out the
// workloads for which only another policy does.
func (f *Forecast) Across(source deps.Source) Order {
	var all, candidates []Peer
	for _, p := range f.consumers[source] {
		sharedByOther := !f.Policy.Shares(source) && p.scope.Where(func(other policy.Policy) bool { return other.Shares(source) }).Managed()
		if !p.selected || sharedByOther {
			continue
		}
		peer := p.Peer
		peer.Designated = f.Policy.RestrictsCanaries()
		if all = append(all, peer); p.supplies {
			candidates = append(candidates, peer)
		}
	}
	return orderOf(source, all, candidates, max(1, f.Policy.Canaries))
}

// Orders lists the orders in which a workload would wait for a canary: those within a namespace, and those of the shared sources.
func (f *Forecast) Orders() (local, shared []Order) {
	for _, source := range f.Sources() {
		if f.Policy.Shares(source) {
			shared = append(shared, f.Across(source))
		}
		isLocal := func(p policy.Policy) bool { return !p.Shares(source) }
		peers, places, concerned := map[string][]Peer{}, map[string]int{}, map[string]bool{}
		for _, p := range f.consumers[source] {
			if in := p.Namespace; p.takesPart {
				peers[in], places[in] = append(peers[in], p.Peer), max(places[in], p.scope.Where(isLocal).Canaries())
				concerned[in] = concerned[in] || p.selected
			}
		}
		for _, in := range slices.Sorted(maps.Keys(peers)) {
			if concerned[in] {
				local = append(local, orderOf(source, peers[in], peers[in], places[in]))
			}
		}
	}
	nobodyWaits := func(o Order) bool { return len(o.First) == 0 || len(o.Then) == 0 }
	return slices.DeleteFunc(local, nobodyWaits), slices.DeleteFunc(shared, nobodyWaits)
}

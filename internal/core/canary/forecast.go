package canary

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Forecast says who would go first with a change of each source under a policy, if all consumers were free to restart. It takes sources of
// one name for copies, and knows nothing of their content.
type Forecast struct {
	Policy    policy.Policy
	consumers map[sourceref.Source][]*forecastConsumer
}

// forecastConsumer is a consumer before any change.
type forecastConsumer struct {
	Peer
	scope policy.Effective
	// participates is true if it can be a canary or wait for one, selected if the policy applies to it, and supplies if its namespace may
	// supply the canaries of shared sources.
	participates, selected, inCanaryNamespace bool
}

// Add notes a consumer with the sources that count for it. Supplies is true if the policy's canaryNamespaces admit its namespace.
func (f *Forecast) Add(c *Consumer, inCanaryNamespace bool, sources []sourceref.Source) {
	if !c.Scope.Managed() || c.Rollout.Replicas == 0 {
		return
	}
	added := &forecastConsumer{Peer: c.asPeer(AboutToRestart), scope: c.Scope, participates: c.participates(), inCanaryNamespace: inCanaryNamespace}
	added.selected = slices.Contains(c.Scope.Names(), f.Policy.Name)
	if c.Rollout.OnDelete || c.Rollout.Paused {
		added.State = Blocked
	}
	if f.consumers == nil {
		f.consumers = map[sourceref.Source][]*forecastConsumer{}
	}
	for _, source := range sources {
		f.consumers[source] = append(f.consumers[source], added)
	}
}

// Order divides the consumers of a source into canaries and the workloads that wait for them.
type Order struct {
	Source      sourceref.Source
	First, Then []Peer
}

func orderOf(source sourceref.Source, all, candidates []Peer, canaries int) Order {
	first := Choose(candidates, canaries)
	isFirst := func(p Peer) bool {
		return slices.ContainsFunc(first, func(canary Peer) bool { return canary.ID == p.ID })
	}
	return Order{Source: source, First: first, Then: slices.DeleteFunc(all, isFirst)}
}

// Sources lists, in order, the consumed sources and those in the policy's sharedSources.
func (f *Forecast) Sources() []sourceref.Source {
	sources := slices.AppendSeq(slices.Clone(f.Policy.SharedSources), maps.Keys(f.consumers))
	slices.SortFunc(sources, func(a, b sourceref.Source) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	return slices.Compact(sources)
}

// AcrossNamespaces returns the order among all namespaces of the policy, as if the policy listed the source in sharedSources. It leaves out the
// workloads for which only another policy does.
func (f *Forecast) AcrossNamespaces(source sourceref.Source) Order {
	var all, candidates []Peer
	for _, p := range f.consumers[source] {
		sharedByOther := !f.Policy.SharesSource(source) && p.scope.Filter(func(other policy.Policy) bool { return other.SharesSource(source) }).Managed()
		if !p.selected || sharedByOther {
			continue
		}
		peer := p.Peer
		peer.InCanaryNamespace = f.Policy.HasCanaryNamespaces()
		if all = append(all, peer); p.inCanaryNamespace {
			candidates = append(candidates, peer)
		}
	}
	return orderOf(source, all, candidates, max(1, f.Policy.Canaries))
}

// Orders lists the orders in which a workload would wait for a canary: those within a namespace, and those of the shared sources.
func (f *Forecast) Orders() (local, shared []Order) {
	for _, source := range f.Sources() {
		if f.Policy.SharesSource(source) {
			shared = append(shared, f.AcrossNamespaces(source))
		}
		isLocal := func(p policy.Policy) bool { return !p.SharesSource(source) }
		peers := map[string][]Peer{}
		canaryCounts := map[string]int{}
		affected := map[string]bool{}
		for _, p := range f.consumers[source] {
			if in := p.Namespace; p.participates {
				peers[in] = append(peers[in], p.Peer)
				canaryCounts[in] = max(canaryCounts[in], p.scope.Filter(isLocal).Canaries())
				affected[in] = affected[in] || p.selected
			}
		}
		for _, in := range slices.Sorted(maps.Keys(peers)) {
			if affected[in] {
				local = append(local, orderOf(source, peers[in], peers[in], canaryCounts[in]))
			}
		}
	}
	nobodyWaits := func(o Order) bool { return len(o.First) == 0 || len(o.Then) == 0 }
	return slices.DeleteFunc(local, nobodyWaits), slices.DeleteFunc(shared, nobodyWaits)
}

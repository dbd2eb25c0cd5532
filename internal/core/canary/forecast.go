package canary

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Forecast predicts which workloads would be the canaries for a change of each source under a policy, if all consumers were free to
// restart. It treats sources with the same name as copies, and does not know their content.
type Forecast struct {
	Policy    policy.Policy
	consumers map[sourceref.Source][]*forecastConsumer
}

// forecastConsumer is a consumer before any change.
type forecastConsumer struct {
	Peer
	effective policy.Effective
	// participates is true if the consumer can be a canary or wait for one. selected is true if the policy applies to it.
	// inCanaryNamespace is true if the canaries of shared sources may come from its namespace.
	participates, selected, inCanaryNamespace bool
}

// Add records a consumer with the sources that count for it. inCanaryNamespace is true if the policy's canaryNamespaces select its
// namespace.
func (f *Forecast) Add(c *Consumer, inCanaryNamespace bool, sources []sourceref.Source) {
	if !c.Policy.Managed() || c.Rollout.Replicas == 0 {
		return
	}
	added := &forecastConsumer{
		Peer: c.asPeer(AboutToRestart), effective: c.Policy, participates: c.participates(), inCanaryNamespace: inCanaryNamespace,
	}
	added.selected = slices.Contains(c.Policy.Names(), f.Policy.Name)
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

// AcrossNamespaces returns the order among all namespaces of the policy, as if the policy listed the source in sharedSources. It leaves
// out the workloads for which only another policy lists the source.
func (f *Forecast) AcrossNamespaces(source sourceref.Source) Order {
	var all, candidates []Peer
	sharesSource := func(other policy.Policy) bool { return other.SharesSource(source) }
	for _, p := range f.consumers[source] {
		sharedByOther := !f.Policy.SharesSource(source) && p.effective.Filter(sharesSource).Managed()
		if !p.selected || sharedByOther {
			continue
		}
		peer := p.Peer
		peer.InCanaryNamespace = f.Policy.HasCanaryNamespaces()
		all = append(all, peer)
		if p.inCanaryNamespace {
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
			if p.participates {
				namespace := p.Namespace
				peers[namespace] = append(peers[namespace], p.Peer)
				canaryCounts[namespace] = max(canaryCounts[namespace], p.effective.Filter(isLocal).Canaries())
				affected[namespace] = affected[namespace] || p.selected
			}
		}
		for _, namespace := range slices.Sorted(maps.Keys(peers)) {
			if affected[namespace] {
				local = append(local, orderOf(source, peers[namespace], peers[namespace], canaryCounts[namespace]))
			}
		}
	}
	nobodyWaits := func(o Order) bool { return len(o.First) == 0 || len(o.Then) == 0 }
	return slices.DeleteFunc(local, nobodyWaits), slices.DeleteFunc(shared, nobodyWaits)
}

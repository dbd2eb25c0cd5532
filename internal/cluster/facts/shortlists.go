package facts

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// shortlistTTL is how long other followers rely on one ranking, while its canaries have not started.
const shortlistTTL = 2 * time.Second

// readDecidingConsumers reads a few consumers of each source, and all of them only where package canary cannot decide otherwise.
func (g *Gathering) readDecidingConsumers(ctx context.Context, peers *canary.Peers, names []sourceref.Source, all peerLookup) (err error) {
	defer g.ranking.Lock(g.Facts.Namespace)()
	for _, name := range names {
		if peers.BySource[name], err = g.likelyCanariesOf(ctx, name, all); err != nil {
			return err
		}
	}
	undecided := peers.Assign(*g.CanaryInput).Undecided
	if len(undecided) == 0 {
		return nil
	}
	if err := g.readAllConsumers(ctx, peers, undecided, all); err != nil {
		return err
	}
	g.shortlists.add(g.Facts.Namespace, peers.Assign(*g.CanaryInput).Shortlists, g.Now())
	return nil
}

// likelyCanariesOf returns a partial list of consumers: the workload itself, those with a trial, and those on a shortlist.
func (g *Gathering) likelyCanariesOf(ctx context.Context, name sourceref.Source, lookup peerLookup) (canary.SourceConsumers, error) {
	namespace := g.Facts.Namespace
	keys := sets.New(g.Workload.Key)
	for _, trial := range g.Resolver.trialsIn(namespace).Of(name) {
		keys.Insert(workload.Key{Namespace: namespace, Kind: trial.Kind, Name: trial.Name})
	}
	var lists []canary.Shortlist
	for _, list := range g.shortlists.of(source.Key{Namespace: namespace, Source: name}, g.Now()) {
		lists = append(lists, list.Shortlist)
		for _, id := range list.IDs {
			keys.Insert(workload.KeyOfID(id))
		}
	}
	var err error
	if lookup.workloads, err = lookup.workloads.Only(ctx, namespace, slices.SortedFunc(maps.Keys(keys), workload.Key.Compare)); err != nil {
		return canary.SourceConsumers{}, err
	}
	found, err := g.consumersOf(ctx, name, lookup)
	found.Partial = true
	found.Shortlists = lists
	return found, err
}

// shortlists holds the recent rankings of each source. It stores only names, and a new leader starts without any. The zero value is
// empty.
type shortlists struct {
	mu       sync.Mutex
	bySource map[source.Key][]madeShortlist
}

type madeShortlist struct {
	canary.Shortlist
	madeAt time.Time
}

func (s *shortlists) of(key source.Key, now time.Time) []madeShortlist {
	s.mu.Lock()
	defer s.mu.Unlock()
	return current(s.bySource[key], now)
}

func (s *shortlists) add(namespace string, lists []canary.Shortlist, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bySource == nil {
		s.bySource = map[source.Key][]madeShortlist{}
	}
	for _, list := range lists {
		maps.DeleteFunc(s.bySource, func(_ source.Key, made []madeShortlist) bool { return made[len(made)-1].expired(now) })
		key := source.Key{Namespace: namespace, Source: list.Source}
		s.bySource[key] = append(current(s.bySource[key], now), madeShortlist{list, now})
	}
}

func (m madeShortlist) expired(now time.Time) bool { return now.Sub(m.madeAt).Abs() >= shortlistTTL }

func current(lists []madeShortlist, now time.Time) []madeShortlist {
	return slices.DeleteFunc(slices.Clone(lists), func(list madeShortlist) bool { return list.expired(now) })
}

package restarts

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// concurrencyLimiter counts restarting workloads against the limits of the cluster, of the policies and of the budgets. A free slot goes to an urgent
// restart, otherwise to the namespace that holds the fewest, and there to the workload that has waited longest.
type concurrencyLimiter struct {
	// limit for the whole cluster, zero for none.
	limit            int
	enqueueWorkloads func(...workload.Key)

	mu      sync.Mutex
	loaded  bool
	active  map[workload.Key]gate.ConcurrencyClaim
	waiting []waiter
}

// waiter is a workload that would restart if there were room.
type waiter struct {
	key   workload.Key
	claim gate.ConcurrencyClaim
}

func newConcurrencyLimiter(limit int, enqueue func(...workload.Key)) *concurrencyLimiter {
	return &concurrencyLimiter{limit: limit, enqueueWorkloads: enqueue, active: map[workload.Key]gate.ConcurrencyClaim{}}
}

// load counts, once, the restarts that were under way when this replica came to lead.
func (s *concurrencyLimiter) load(ctx context.Context, resolver *facts.Resolver) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.loaded {
		return nil
	}
	var list v1alpha1.KickRequestList
	if err := resolver.Cache.List(ctx, &list); err != nil {
		return fmt.Errorf("list the requests: %w", err)
	}
	for i := range list.Items {
		if !requeststatus.Restarting(&list.Items[i].Status) {
			continue
		}
		key := keyOf(&list.Items[i])
		target, err := resolver.Workloads.GetCached(ctx, key)
		if err != nil {
			return err
		}
		if target == nil {
			continue
		}
		if s.active[key], err = resolver.ConcurrencyClaimOf(ctx, target); err != nil {
			return err
		}
	}
	s.loaded = true
	return nil
}

// acquire gives a workload a slot and returns the empty string, or says which limit is reached and remembers that the
// workload waits.
func (s *concurrencyLimiter) acquire(key workload.Key, claim gate.ConcurrencyClaim) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	before, active := s.active[key]
	if active && before.Equal(claim) {
		return ""
	}
	changed := active
	if active { // It restarts once more under other limits, and is first in line for them.
		delete(s.active, key)
		s.waiting = slices.Insert(s.waiting, 0, waiter{key, claim})
	} else {
		changed = s.enqueue(key, claim)
	}
	chosen, use := s.next()
	granted := slices.Contains(chosen, key)
	if changed {
		s.enqueueWorkloads(slices.DeleteFunc(chosen, func(other workload.Key) bool { return other == key })...)
	}
	if !granted {
		return use.LimitMessage(claim, s.limit)
	}
	s.dequeue(key)
	s.active[key] = claim
	return ""
}

// reserve puts a workload in line before its pass, which confirms or ends the reservation.
func (s *concurrencyLimiter) reserve(key workload.Key, claim gate.ConcurrencyClaim) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, active := s.active[key]; !active && s.position(key) < 0 {
		s.enqueue(key, claim)
	}
}

// enqueue keeps a workload in line, and reports whether it waited with another claim before. The caller holds the lock.
func (s *concurrencyLimiter) enqueue(key workload.Key, claim gate.ConcurrencyClaim) (changed bool) {
	i := s.position(key)
	if i < 0 {
		s.waiting = append(s.waiting, waiter{key, claim})
		return false
	}
	changed = !s.waiting[i].claim.Equal(claim)
	s.waiting[i].claim = claim
	return changed
}

// dequeue takes a workload out of the line, and reports whether it was there. The caller holds the lock.
func (s *concurrencyLimiter) dequeue(key workload.Key) bool {
	i := s.position(key)
	if i >= 0 {
		s.waiting = slices.Delete(s.waiting, i, i+1)
	}
	return i >= 0
}

// update follows a stored status. A workload keeps its slot while it restarts, and its place in the line while it waits for a slot.
// An urgent restart is in line during its quiet period already, which ends for all consumers of a source at the same time.
func (s *concurrencyLimiter) update(key workload.Key, claim gate.ConcurrencyClaim, status *v1alpha1.KickRequestStatus) {
	s.mu.Lock()
	defer s.mu.Unlock()
	before, freed := s.active[key]
	delete(s.active, key)
	if requeststatus.Restarting(status) {
		s.active[key] = claim
		freed = freed && !before.Equal(claim)
	}
	switch stage := requeststatus.StageOf(status); {
	case stage == requeststatus.InQuietPeriod && claim.Urgent:
		freed = s.enqueue(key, claim) || freed
	case stage != requeststatus.Queued:
		freed = s.dequeue(key) || freed
	}
	if freed {
		chosen, _ := s.next()
		s.enqueueWorkloads(chosen...)
	}
}

// release frees a workload's slot and its place in the line.
func (s *concurrencyLimiter) release(key workload.Key) {
	s.update(key, gate.ConcurrencyClaim{}, &v1alpha1.KickRequestStatus{})
}

func (s *concurrencyLimiter) position(key workload.Key) int {
	return slices.IndexFunc(s.waiting, func(w waiter) bool { return w.key == key })
}

// next lists the waiting workloads that may have a slot now, and the usage once they have it. The caller holds the lock.
func (s *concurrencyLimiter) next() (chosen []workload.Key, use *gate.Usage) {
	if use = s.usage(); s.limit > 0 && use.Total() >= s.limit {
		return nil, use
	}
	for _, urgent := range []bool{true, false} {
		queues := map[string][]*waiter{}
		for i := range s.waiting {
			if w := &s.waiting[i]; w.claim.Urgent == urgent {
				queues[w.key.Namespace] = append(queues[w.key.Namespace], w)
			}
		}
		for len(queues) > 0 && (s.limit == 0 || use.Total() < s.limit) {
			namespace := leastBusyNamespace(use, queues)
			first := queues[namespace][0]
			if queues[namespace] = queues[namespace][1:]; len(queues[namespace]) == 0 {
				delete(queues, namespace)
			}
			if use.FullPool(first.claim) == "" {
				use.Add(first.claim)
				chosen = append(chosen, first.key)
			}
		}
	}
	return chosen, use
}

// usage counts the slots that are held. The caller holds the lock.
func (s *concurrencyLimiter) usage() *gate.Usage {
	use := &gate.Usage{}
	for _, claim := range s.active {
		use.Add(claim)
	}
	return use
}

// leastBusyNamespace is the namespace that has the fewest slots.
func leastBusyNamespace(use *gate.Usage, queues map[string][]*waiter) (found string) {
	fewest := math.MaxInt
	for namespace := range queues {
		if active := use.InNamespace(namespace); active < fewest || active == fewest && namespace < found {
			found = namespace
			fewest = active
		}
	}
	return found
}

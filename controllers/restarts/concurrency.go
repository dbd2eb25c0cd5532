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

// concurrencyLimiter counts restarting workloads against the concurrency limits of the cluster, the policies and the PodDisruptionBudgets.
// A free slot goes to an urgent restart first. Otherwise it goes to the namespace with the fewest slots, and within that namespace to the
// workload that has waited longest.
type concurrencyLimiter struct {
	// limit for the whole cluster, zero for none.
	limit            int
	enqueueWorkloads func(...workload.Key)

	mu      sync.Mutex
	loaded  bool
	active  map[workload.Key]gate.ConcurrencyClaim
	waiting []waiter
}

// waiter is a workload that is blocked only by a concurrency limit.
type waiter struct {
	key   workload.Key
	claim gate.ConcurrencyClaim
}

func newConcurrencyLimiter(limit int, enqueue func(...workload.Key)) *concurrencyLimiter {
	return &concurrencyLimiter{limit: limit, enqueueWorkloads: enqueue, active: map[workload.Key]gate.ConcurrencyClaim{}}
}

// load counts, once, the restarts that were in progress when this replica became the leader.
func (l *concurrencyLimiter) load(ctx context.Context, resolver *facts.Resolver) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.loaded {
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
		if l.active[key], err = resolver.ConcurrencyClaimOf(ctx, target); err != nil {
			return err
		}
	}
	l.loaded = true
	return nil
}

// acquire gives a workload a slot and returns the empty string, or says which limit is reached and remembers that the
// workload waits.
func (l *concurrencyLimiter) acquire(key workload.Key, claim gate.ConcurrencyClaim) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	before, active := l.active[key]
	if active && before.Equal(claim) {
		return ""
	}
	changed := active
	if active { // The workload restarts again under other limits, and goes to the front of the waiting list.
		delete(l.active, key)
		l.waiting = slices.Insert(l.waiting, 0, waiter{key, claim})
	} else {
		changed = l.enqueue(key, claim)
	}
	chosen, usage := l.next()
	granted := slices.Contains(chosen, key)
	if changed {
		l.enqueueWorkloads(slices.DeleteFunc(chosen, func(other workload.Key) bool { return other == key })...)
	}
	if !granted {
		return usage.LimitMessage(claim, l.limit)
	}
	l.dequeue(key)
	l.active[key] = claim
	return ""
}

// reserve puts a workload on the waiting list before its reconcile, which confirms or ends the reservation.
func (l *concurrencyLimiter) reserve(key workload.Key, claim gate.ConcurrencyClaim) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, active := l.active[key]; !active && l.position(key) < 0 {
		l.enqueue(key, claim)
	}
}

// enqueue keeps a workload on the waiting list, and reports whether it waited with another claim before. The caller holds the lock.
func (l *concurrencyLimiter) enqueue(key workload.Key, claim gate.ConcurrencyClaim) (changed bool) {
	i := l.position(key)
	if i < 0 {
		l.waiting = append(l.waiting, waiter{key, claim})
		return false
	}
	changed = !l.waiting[i].claim.Equal(claim)
	l.waiting[i].claim = claim
	return changed
}

// dequeue removes a workload from the waiting list, and reports whether it was there. The caller holds the lock.
func (l *concurrencyLimiter) dequeue(key workload.Key) bool {
	i := l.position(key)
	if i >= 0 {
		l.waiting = slices.Delete(l.waiting, i, i+1)
	}
	return i >= 0
}

// update applies a stored status. A workload keeps its slot while it restarts, and its position on the waiting list while it waits for a
// slot. An urgent restart joins the list during its quiet period, because that period ends for all consumers of a source at the same time.
func (l *concurrencyLimiter) update(key workload.Key, claim gate.ConcurrencyClaim, status *v1alpha1.KickRequestStatus) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before, freed := l.active[key]
	delete(l.active, key)
	if requeststatus.Restarting(status) {
		l.active[key] = claim
		freed = freed && !before.Equal(claim)
	}
	switch stage := requeststatus.StageOf(status); {
	case stage == requeststatus.InQuietPeriod && claim.Urgent:
		freed = l.enqueue(key, claim) || freed
	case stage != requeststatus.Queued:
		freed = l.dequeue(key) || freed
	}
	if freed {
		chosen, _ := l.next()
		l.enqueueWorkloads(chosen...)
	}
}

// release frees a workload's slot and removes the workload from the waiting list.
func (l *concurrencyLimiter) release(key workload.Key) {
	l.update(key, gate.ConcurrencyClaim{}, &v1alpha1.KickRequestStatus{})
}

func (l *concurrencyLimiter) position(key workload.Key) int {
	return slices.IndexFunc(l.waiting, func(w waiter) bool { return w.key == key })
}

// next lists the waiting workloads that may have a slot now, and the usage once they have it. The caller holds the lock.
func (l *concurrencyLimiter) next() (chosen []workload.Key, usage *gate.Usage) {
	usage = l.usage()
	if l.clusterLimitReached(usage) {
		return nil, usage
	}
	for _, urgent := range []bool{true, false} {
		queues := map[string][]*waiter{}
		for i := range l.waiting {
			if w := &l.waiting[i]; w.claim.Urgent == urgent {
				queues[w.key.Namespace] = append(queues[w.key.Namespace], w)
			}
		}
		for len(queues) > 0 && !l.clusterLimitReached(usage) {
			namespace := leastBusyNamespace(usage, queues)
			first := queues[namespace][0]
			queues[namespace] = queues[namespace][1:]
			if len(queues[namespace]) == 0 {
				delete(queues, namespace)
			}
			if usage.FullPool(first.claim) == "" {
				usage.Add(first.claim)
				chosen = append(chosen, first.key)
			}
		}
	}
	return chosen, usage
}

func (l *concurrencyLimiter) clusterLimitReached(usage *gate.Usage) bool {
	return l.limit > 0 && usage.Total() >= l.limit
}

// usage counts the slots in use. The caller holds the lock.
func (l *concurrencyLimiter) usage() *gate.Usage {
	usage := &gate.Usage{}
	for _, claim := range l.active {
		usage.Add(claim)
	}
	return usage
}

// leastBusyNamespace is the namespace that has the fewest slots.
func leastBusyNamespace(usage *gate.Usage, queues map[string][]*waiter) (found string) {
	fewest := math.MaxInt
	for namespace := range queues {
		active := usage.InNamespace(namespace)
		winsTie := active == fewest && namespace < found
		if active < fewest || winsTie {
			found = namespace
			fewest = active
		}
	}
	return found
}

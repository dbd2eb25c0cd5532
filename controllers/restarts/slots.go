package restarts

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/request"
)

// slots counts restarting workloads against the limits of the cluster and of the policies. A free slot goes to the namespace that
// holds the fewest, and there to the workload that has waited longest.
type slots struct {
	// limit for the whole cluster, zero for none.
	limit int
	wake  func(...workload.Key)

	mu      sync.Mutex
	loaded  bool
	held    map[workload.Key]policy.Scope
	waiting []waiter
}

// waiter is a workload that would restart if there were room.
type waiter struct {
	key   workload.Key
	scope policy.Scope
}

func newSlots(limit int, wake func(...workload.Key)) *slots {
	return &slots{limit: limit, wake: wake, held: map[workload.Key]policy.Scope{}}
}

// load counts, once, the restarts that were under way when this replica came to lead.
func (s *slots) load(ctx context.Context, scopes *facts.Scopes) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.loaded {
		return nil
	}
	var list v1alpha1.KickRequestList
	if err := scopes.Cache.List(ctx, &list); err != nil {
		return fmt.Errorf("list the requests: %w", err)
	}
	for i := range list.Items {
		if !request.Restarting(&list.Items[i].Status) {
			continue
		}
		key := keyOf(&list.Items[i])
		target, err := scopes.Workloads.Cached(ctx, key)
		if err != nil {
			return err
		}
		if target == nil {
			continue
		}
		if s.held[key], err = scopes.Of(ctx, target); err != nil {
			return err
		}
	}
	s.loaded = true
	return nil
}

// take gives a workload a slot and returns the empty string, or says which limit is reached and remembers that the
// workload waits.
func (s *slots) take(key workload.Key, scope policy.Scope) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, held := s.held[key]; held {
		s.hold(key, scope)
		return ""
	}
	before := scope
	if i := s.position(key); i >= 0 {
		before, s.waiting[i].scope = s.waiting[i].scope, scope
	} else {
		s.waiting = append(s.waiting, waiter{key, scope})
	}
	defer s.leave(before, scope)
	if slices.Contains(s.next(), key) {
		s.waiting = slices.DeleteFunc(s.waiting, func(w waiter) bool { return w.key == key })
		s.held[key] = scope
		return ""
	}
	return s.usage().Full(key.Namespace, scope, s.limit)
}

// hold counts a workload against the policies of its scope. The caller holds the lock.
func (s *slots) hold(key workload.Key, scope policy.Scope) {
	before := s.held[key]
	s.held[key] = scope
	s.leave(before, scope)
}

// leave passes on the room that a workload frees when it drops out of a policy. The caller holds the lock.
func (s *slots) leave(before, after policy.Scope) {
	if slices.ContainsFunc(before.Names(), func(name string) bool { return !slices.Contains(after.Names(), name) }) {
		s.wake(s.next()...)
	}
}

// settle follows a stored status. A workload keeps its slot while it restarts, and its place in the line while it waits for a slot.
func (s *slots) settle(key workload.Key, scope policy.Scope, status *v1alpha1.KickRequestStatus) {
	waits := status.Gate != nil && status.Gate.Reason == v1alpha1.ReasonConcurrencyLimit
	s.mu.Lock()
	defer s.mu.Unlock()
	_, held := s.held[key]
	queued := s.position(key)
	switch {
	case request.Restarting(status):
		s.hold(key, scope)
	case held:
		delete(s.held, key)
	}
	if queued >= 0 && !waits {
		s.waiting = slices.Delete(s.waiting, queued, queued+1)
	}
	if (held && !request.Restarting(status)) || (queued >= 0 && !waits) {
		s.wake(s.next()...)
	}
}

// release frees a workload's slot and its place in the line.
func (s *slots) release(key workload.Key) {
	s.settle(key, policy.Scope{}, &v1alpha1.KickRequestStatus{})
}

func (s *slots) position(key workload.Key) int {
	return slices.IndexFunc(s.waiting, func(w waiter) bool { return w.key == key })
}

// next lists the waiting workloads that may have a slot now. The caller holds the lock.
func (s *slots) next() []workload.Key {
	queues := map[string][]waiter{}
	for _, w := range s.waiting {
		queues[w.key.Namespace] = append(queues[w.key.Namespace], w)
	}
	var chosen []workload.Key
	use := s.usage()
	for len(queues) > 0 && (s.limit == 0 || use.Total() < s.limit) {
		namespace := fairest(use, queues)
		first := queues[namespace][0]
		if queues[namespace] = queues[namespace][1:]; len(queues[namespace]) == 0 {
			delete(queues, namespace)
		}
		if use.Reached(namespace, first.scope) == "" {
			use.Add(namespace, first.scope)
			chosen = append(chosen, first.key)
		}
	}
	return chosen
}

// usage counts the slots that are held. The caller holds the lock.
func (s *slots) usage() *gate.Usage {
	use := &gate.Usage{}
	for key, scope := range s.held {
		use.Add(key.Namespace, scope)
	}
	return use
}

// fairest is the namespace that has the fewest slots.
func fairest(use *gate.Usage, queues map[string][]waiter) string {
	return slices.MinFunc(slices.Collect(maps.Keys(queues)), func(a, b string) int {
		return cmp.Or(cmp.Compare(use.Of(a), use.Of(b)), cmp.Compare(a, b))
	})
}

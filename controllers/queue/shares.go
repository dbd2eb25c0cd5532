package queue

import (
	"container/list"
	"maps"
	"slices"
	"sync"

	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
)

// workersPerFreeWorker is how many workers a namespace may use for each worker that is free. One namespace gets two thirds of the workers,
// and a second one two thirds of the rest.
const workersPerFreeWorker = 2

// Shared is a priority queue that keeps one namespace from taking all workers. It sets the further keys of a busy namespace aside, so that
// the keys of other namespaces do not wait behind them. Each reconcile that ends puts some of them back.
type Shared[K comparable] struct {
	priorityqueue.PriorityQueue[K]
	Workers   int
	Namespace func(K) string

	mu         sync.Mutex
	running    int
	namespaces map[string]*namespaceShare[K]
}

// namespaceShare is the state of a namespace with a running reconcile.
type namespaceShare[K comparable] struct {
	running int
	// aside holds the keys that are set aside, in one list for each priority. positions finds a key there.
	aside     map[int]*list.List
	positions map[K]asideKey
}

type asideKey struct {
	priority int
	element  *list.Element
}

// GetWithPriority implements priorityqueue.PriorityQueue.
func (q *Shared[K]) GetWithPriority() (key K, priority int, shutdown bool) {
	return nextAdmitted(q.PriorityQueue, q.admit)
}

// nextAdmitted takes keys from a queue until admit lets one run.
func nextAdmitted[K comparable](
	q priorityqueue.PriorityQueue[K], admit func(key K, priority int) (int, bool),
) (key K, priority int, shutdown bool) {
	for {
		key, priority, shutdown = q.GetWithPriority()
		if shutdown {
			return key, priority, true
		}
		if priority, admitted := admit(key, priority); admitted {
			return key, priority, false
		}
	}
}

// admit counts a key as running, or sets it aside. A key that was aside already keeps the higher of its priorities.
func (q *Shared[K]) admit(key K, priority int) (int, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	share := q.shareOf(q.Namespace(key))
	before, wasAside := share.positions[key]
	if wasAside {
		priority = max(priority, before.priority)
	}
	if share.running == 0 || share.running < workersPerFreeWorker*(q.Workers-q.running-1) {
		share.take(key)
		share.running++
		q.running++
		return priority, true
	}
	if !wasAside || priority != before.priority {
		share.take(key)
		share.setAside(key, priority)
	}
	q.PriorityQueue.Done(key)
	return priority, false
}

func (q *Shared[K]) shareOf(namespace string) *namespaceShare[K] {
	if q.namespaces == nil {
		q.namespaces = map[string]*namespaceShare[K]{}
	}
	if q.namespaces[namespace] == nil {
		q.namespaces[namespace] = &namespaceShare[K]{}
	}
	return q.namespaces[namespace]
}

// Done implements priorityqueue.PriorityQueue. It puts two keys back, so that the namespace can also use workers that have become free.
func (q *Shared[K]) Done(key K) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.PriorityQueue.Done(key)
	namespace := q.Namespace(key)
	share := q.shareOf(namespace)
	share.running--
	q.running--
	for range 2 {
		if next, priority, found := share.first(); found {
			share.take(next)
			q.AddWithOpts(priorityqueue.AddOpts{Priority: &priority}, next)
		}
	}
	if share.running == 0 && len(share.positions) == 0 {
		delete(q.namespaces, namespace)
	}
}

func (s *namespaceShare[K]) setAside(key K, priority int) {
	if s.aside == nil {
		s.aside = map[int]*list.List{}
		s.positions = map[K]asideKey{}
	}
	if s.aside[priority] == nil {
		s.aside[priority] = list.New()
	}
	s.positions[key] = asideKey{priority, s.aside[priority].PushBack(key)}
}

// take removes a key from those that are aside, if it is there.
func (s *namespaceShare[K]) take(key K) {
	position, found := s.positions[key]
	if !found {
		return
	}
	delete(s.positions, key)
	s.aside[position.priority].Remove(position.element)
	if s.aside[position.priority].Len() == 0 {
		delete(s.aside, position.priority)
	}
}

// first returns the oldest key of the highest priority among those that are aside.
func (s *namespaceShare[K]) first() (key K, priority int, found bool) {
	if len(s.aside) == 0 {
		return key, 0, false
	}
	priority = slices.Max(slices.Collect(maps.Keys(s.aside)))
	return s.aside[priority].Front().Value.(K), priority, true
}

package queue

import (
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
	aside   line[K]
}

// GetWithPriority implements priorityqueue.PriorityQueue.
func (q *Shared[K]) GetWithPriority() (key K, priority int, shutdown bool) {
	return nextAdmitted(q.PriorityQueue, q.admit)
}

// admit counts a key as running, or sets it aside. A key that was aside already keeps the higher of its priorities.
func (q *Shared[K]) admit(key K, priority int) (int, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	share := q.shareOf(q.Namespace(key))
	if share.running == 0 || share.running < workersPerFreeWorker*(q.Workers-q.running-1) {
		priority = share.aside.higherPriority(key, priority)
		share.aside.remove(key)
		share.running++
		q.running++
		return priority, true
	}
	share.aside.add(key, priority)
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
		if next, priority, found := share.aside.first(); found {
			share.aside.remove(next)
			q.AddWithOpts(priorityqueue.AddOpts{Priority: &priority}, next)
		}
	}
	if share.running == 0 && len(share.aside.positions) == 0 {
		delete(q.namespaces, namespace)
	}
}

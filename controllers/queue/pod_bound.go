package queue

import (
	"sync"

	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"

	"github.com/kick-dev/kick/internal/cluster/workload"
)

const (
	// maxWidePods is how many Pods the reconciles of wide workloads may hold together. A workload with more Pods runs as the only wide one.
	maxWidePods = 10_000
	// workersPerWideWorkload leaves three quarters of the workers to the small workloads.
	workersPerWideWorkload = 4
	// turnPriority takes a key whose turn has come to the next free worker.
	turnPriority = Normal + 1
)

// PodBound is a priority queue in which wide workloads take turns. They wait before their reconcile, so they occupy no worker meanwhile,
// their facts do not age, and a reconcile never waits for another one.
type PodBound[K comparable] struct {
	priorityqueue.PriorityQueue[K]
	Workers int
	// Pods returns the number of Pods of a key. It must not block.
	Pods func(K) int

	mu      sync.Mutex
	waiting line[K]
	// turns holds the wide keys that run, or are on their way to a worker.
	turns map[K]turn
}

type turn struct{ pods, priority int }

// GetWithPriority implements priorityqueue.PriorityQueue.
func (q *PodBound[K]) GetWithPriority() (key K, priority int, shutdown bool) {
	return nextAdmitted(q.PriorityQueue, q.admit)
}

func (q *PodBound[K]) admit(key K, priority int) (int, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if own, hasTurn := q.turns[key]; hasTurn {
		return own.priority, true
	}
	priority = min(priority, Normal) // A key that a worker held when its turn came is queued once more.
	if !workload.IsWide(q.Pods(key)) {
		q.waiting.remove(key)
		return priority, true
	}
	q.waiting.add(key, priority)
	q.PriorityQueue.Done(key)
	q.giveTurns()
	return priority, false
}

// Done implements priorityqueue.PriorityQueue.
func (q *PodBound[K]) Done(key K) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.turns, key)
	q.PriorityQueue.Done(key)
	q.giveTurns()
}

// giveTurns stops at the first key that does not fit, or narrower workloads could keep passing it.
func (q *PodBound[K]) giveTurns() {
	if q.turns == nil {
		q.turns = map[K]turn{}
	}
	for key, priority, found := q.waiting.first(); found && q.fits(q.Pods(key)); key, priority, found = q.waiting.first() {
		q.waiting.remove(key)
		q.turns[key] = turn{pods: q.Pods(key), priority: priority}
		q.AddWithOpts(priorityqueue.AddOpts{Priority: new(turnPriority)}, key)
	}
}

func (q *PodBound[K]) fits(pods int) bool {
	for _, other := range q.turns {
		pods += other.pods
	}
	hasRoom := pods <= maxWidePods && len(q.turns) < q.Workers/workersPerWideWorkload
	return hasRoom || len(q.turns) == 0
}

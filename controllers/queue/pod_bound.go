package queue

import (
	"slices"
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

	mu sync.Mutex
	// turns holds the wide keys in the order in which they left the queue. By priority, a running restart could wait for ever.
	turns []turn[K]
}

type turn[K comparable] struct {
	key            K
	pods, priority int
	// begun is true if the key runs, or is on its way to a worker.
	begun bool
}

// GetWithPriority implements priorityqueue.PriorityQueue.
func (q *PodBound[K]) GetWithPriority() (key K, priority int, shutdown bool) {
	return nextAdmitted(q.PriorityQueue, q.admit)
}

func (q *PodBound[K]) admit(key K, priority int) (int, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	priority = min(priority, Normal) // Timers and retries must not inherit turnPriority.
	pods := q.Pods(key)
	switch i := slices.IndexFunc(q.turns, func(t turn[K]) bool { return t.key == key }); {
	case i < 0 && !workload.IsWide(pods):
		return priority, true
	case i < 0:
		q.turns = append(q.turns, turn[K]{key: key, pods: pods, priority: priority})
	case q.turns[i].begun:
		return q.turns[i].priority, true
	default:
		q.turns[i].priority = max(priority, q.turns[i].priority)
	}
	q.PriorityQueue.Done(key)
	q.beginTurns()
	return priority, false
}

// Done implements priorityqueue.PriorityQueue.
func (q *PodBound[K]) Done(key K) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.turns = slices.DeleteFunc(q.turns, func(t turn[K]) bool { return t.key == key })
	q.PriorityQueue.Done(key)
	q.beginTurns()
}

// beginTurns stops at the first key that does not fit, or narrower workloads could keep passing it.
func (q *PodBound[K]) beginTurns() {
	pods := 0
	for i, next := range q.turns {
		pods += next.pods
		if fits := pods <= maxWidePods && i < q.Workers/workersPerWideWorkload; !fits && i > 0 {
			return
		}
		if !next.begun {
			q.turns[i].begun = true
			q.AddWithOpts(priorityqueue.AddOpts{Priority: new(turnPriority)}, next.key)
		}
	}
}

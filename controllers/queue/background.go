package queue

import (
	"sync"

	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/handler"
)

// The priorities of keys. If a key is added twice, the queue keeps the higher priority.
const (
	// High is for a canary that other workloads wait for.
	High = -handler.LowPriority
	// Normal is for changes and manual restarts.
	Normal = 0
	// Low is for the progress of rollouts, and for requests that only need to be checked again.
	Low = handler.LowPriority
	// Background is for the thousands of checks after the manager starts or a policy is created.
	Background = 2 * Low
)

// maxBackgroundSkips is how many other keys may go ahead before one background key gets the normal priority.
const maxBackgroundSkips = 32

// Prioritized is a priority queue that counts its background keys and does not let them starve.
type Prioritized[K comparable] struct {
	priorityqueue.PriorityQueue[K]

	mu            sync.Mutex
	waiting       sets.Set[K]
	done, skipped int
}

// AddWithOpts implements priorityqueue.PriorityQueue.
func (q *Prioritized[K]) AddWithOpts(options priorityqueue.AddOpts, keys ...K) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if options.Priority != nil && *options.Priority == Background {
		if q.waiting == nil {
			q.waiting = sets.New[K]()
		}
		q.waiting.Insert(keys...)
	}
	q.PriorityQueue.AddWithOpts(options, keys...)
}

// GetWithPriority implements priorityqueue.PriorityQueue. Timers and retries inherit the returned priority. That priority is at least Low,
// because a key with a timer may be due for a restart.
func (q *Prioritized[K]) GetWithPriority() (key K, priority int, shutdown bool) {
	key, priority, shutdown = q.PriorityQueue.GetWithPriority()
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.waiting.Has(key) {
		q.done++
		if q.waiting.Delete(key).Len() == 0 {
			q.waiting = nil // A map does not shrink.
		}
		return key, max(priority, Low), shutdown
	}
	q.skipped++
	if q.skipped%maxBackgroundSkips == 0 {
		for backgroundKey := range q.waiting {
			q.Add(backgroundKey)
			break
		}
	}
	return key, max(priority, Low), shutdown
}

// Prioritize raises the given keys to the normal priority, if they wait with the priority Background.
func (e *Enqueuer[K]) Prioritize(keys ...K) {
	if q, ok := e.queue.Load().(*Prioritized[K]); ok {
		q.mu.Lock()
		defer q.mu.Unlock()
		for _, key := range keys {
			if q.waiting.Has(key) {
				q.Add(key)
			}
		}
	}
}

// BackgroundProgress counts the background keys that workers have taken, and the background keys that still wait.
func (e *Enqueuer[K]) BackgroundProgress() (done, waiting int) {
	if q, ok := e.queue.Load().(*Prioritized[K]); ok {
		q.mu.Lock()
		defer q.mu.Unlock()
		return q.done, len(q.waiting)
	}
	return 0, 0
}

package queue

import (
	"sync"

	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/handler"
)

// The priorities of keys. A queue keeps the higher of two.
const (
	// Normal is for changes and manual restarts.
	Normal = 0
	// Low is for the steps of rollouts, and for requests that only need another look.
	Low = handler.LowPriority
	// Background is for the checks of a start or a new policy, which come by the thousand.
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

// GetWithPriority implements priorityqueue.PriorityQueue. Timers and retries inherit the returned priority. It is at least Low,
// because a key with a timer may have a restart to make.
func (q *Prioritized[K]) GetWithPriority() (key K, priority int, shutdown bool) {
	key, priority, shutdown = q.PriorityQueue.GetWithPriority()
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.waiting.Has(key) {
		q.done++
		if q.waiting.Delete(key).Len() == 0 {
			q.waiting = nil // A map keeps the size that it once had.
		}
	} else if q.skipped++; q.skipped%maxBackgroundSkips == 0 {
		for oldKey := range q.waiting {
			q.Add(oldKey)
			break
		}
	}
	return key, max(priority, Low), shutdown
}

// Prioritize gives the normal priority to those keys that wait in the background.
func (w *Enqueuer[K]) Prioritize(keys ...K) {
	if q, ok := w.queue.Load().(*Prioritized[K]); ok {
		q.mu.Lock()
		defer q.mu.Unlock()
		for _, key := range keys {
			if q.waiting.Has(key) {
				q.Add(key)
			}
		}
	}
}

// BackgroundProgress counts the background keys that workers have taken, and those that still wait.
func (w *Enqueuer[K]) BackgroundProgress() (done, waiting int) {
	if q, ok := w.queue.Load().(*Prioritized[K]); ok {
		q.mu.Lock()
		defer q.mu.Unlock()
		return q.done, len(q.waiting)
	}
	return 0, 0
}

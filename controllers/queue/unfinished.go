package queue

import (
	"context"
	"maps"
	"sync"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// Work is overdue after it has kept failing for failingTooLong, or has been queued or running for waitingTooLong.
const (
	failingTooLong = 15 * time.Second
	waitingTooLong = 40 * time.Second
)

// Work is a key that needs a successful reconcile.
type Work struct {
	Since time.Time
	// Err is the error of the last reconcile, nil if none has ended yet.
	Err error
	// expectedAgain is true if Expect was called after the running reconcile began.
	expectedAgain bool
}

// Unfinished knows since when each key has needed a successful reconcile, whatever keeps it from one.
type Unfinished[K comparable] struct {
	now func() time.Time

	mu   sync.Mutex
	work map[K]Work
}

// NewUnfinished returns an empty list.
func NewUnfinished[K comparable](now func() time.Time) *Unfinished[K] {
	return &Unfinished[K]{now: now, work: map[K]Work{}}
}

// Expect notes that a key has been queued for something that users wait for.
func (u *Unfinished[K]) Expect(key K) { u.begin(key, true) }

// Track returns a reconciler that records its results. It has to wrap the reconciler below RetryConflicts, because a conflict that keeps
// coming back is a failure too.
func (u *Unfinished[K]) Track(reconciler reconcile.TypedFunc[K]) reconcile.TypedFunc[K] {
	return func(ctx context.Context, key K) (ctrl.Result, error) {
		u.begin(key, false)
		result, err := reconciler(ctx, key)
		u.Record(key, err)
		return result, err
	}
}

func (u *Unfinished[K]) begin(key K, expectedAgain bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	work, known := u.work[key]
	if !known {
		work.Since = u.now()
	}
	work.expectedAgain = expectedAgain
	u.work[key] = work
}

// Record notes the result of an attempt.
func (u *Unfinished[K]) Record(key K, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	switch work, known := u.work[key]; {
	case err != nil && known:
		u.work[key] = Work{Since: work.Since, Err: err}
	case err != nil, work.expectedAgain:
		u.work[key] = Work{Since: u.now(), Err: err}
	default:
		delete(u.work, key)
	}
}

// Overdue returns the work that users should be told about.
func (u *Unfinished[K]) Overdue() map[K]Work {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.work) == 0 {
		u.work = map[K]Work{} // A map does not shrink.
	}
	now := u.now()
	overdue := maps.Clone(u.work)
	maps.DeleteFunc(overdue, func(_ K, work Work) bool {
		if work.Err != nil {
			return now.Sub(work.Since) < failingTooLong
		}
		return now.Sub(work.Since) < waitingTooLong
	})
	return overdue
}

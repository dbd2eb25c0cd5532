package ledger

import (
	"context"
	"time"

	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
)

const (
	// flushDelay is how long the flusher waits for more updates, so that they share one write. A crash in between repeats a delivery or a
	// read, which is harmless.
	flushDelay = 3 * time.Second
	// maxFlushDelay bounds that wait while updates keep coming. The plugin waits for the stored ledger.
	maxFlushDelay = 10 * time.Second
)

// shutdownFlushTimeout bounds the last flush.
const shutdownFlushTimeout = 3 * time.Second

// Flusher writes in-memory updates to the ledger, many at a time.
type Flusher struct {
	ledger    *Store
	clock     clock.Clock
	scheduled chan struct{}
	// OnFlush receives the result of each flush.
	OnFlush func(error)
}

// NewFlusher returns the flusher of a store.
func NewFlusher(store *Store, clock clock.Clock) *Flusher {
	return &Flusher{ledger: store, clock: clock, scheduled: make(chan struct{}, 1), OnFlush: func(error) {}}
}

// Schedule asks for a flush.
func (f *Flusher) Schedule() {
	select {
	case f.scheduled <- struct{}{}:
	default: // A flush is already scheduled.
	}
}

// Start implements manager.Runnable. Only the leader runs it, because only the leader writes the ledger.
func (f *Flusher) Start(ctx context.Context) error {
	for f.debounce(ctx) {
		err := f.ledger.Flush(ctx)
		f.OnFlush(err)
		if err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "cannot write the ledger (KICK's record of changes); will retry")
			f.Schedule()
		}
	}
	// The next leader needs the last in-memory updates, and this replica is still the leader.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownFlushTimeout)
	defer cancel()
	return f.ledger.Flush(ctx)
}

// debounce waits for an update, and then until no more come. It reports false at the shutdown.
func (f *Flusher) debounce(ctx context.Context) bool {
	var quiet, deadline <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return false
		case <-f.scheduled:
			quiet = f.clock.After(flushDelay)
			if deadline == nil {
				deadline = f.clock.After(maxFlushDelay)
			}
		case <-quiet:
			return true
		case <-deadline:
			return true
		}
	}
}

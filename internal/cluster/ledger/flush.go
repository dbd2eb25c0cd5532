package ledger

import (
	"context"
	"time"

	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
)

const (
	// flushDelay is how long the flusher waits for more deliveries before it clears their pending marks in one write. A
	// crash in between repeats the delivery, which is harmless.
	flushDelay = 3 * time.Second
	// longestFlushDelay bounds that wait while deliveries keep coming.
	longestFlushDelay = time.Minute
)

// shutdownFlush bounds the last flush.
const shutdownFlush = 3 * time.Second

// Flusher writes notes to the ledger, many at a time.
type Flusher struct {
	ledger *Store
	clock  clock.Clock
	due    chan struct{}
}

// NewFlusher returns the flusher of a store.
func NewFlusher(store *Store, clock clock.Clock) *Flusher {
	return &Flusher{ledger: store, clock: clock, due: make(chan struct{}, 1)}
}

// Schedule asks for a flush.
func (f *Flusher) Schedule() {
	select {
	case f.due <- struct{}{}:
	default: // One is due already.
	}
}

// Start implements manager.Runnable. Only the leader runs it, because only the leader writes the ledger.
func (f *Flusher) Start(ctx context.Context) error {
	for f.gather(ctx) {
		if err := f.ledger.Flush(ctx); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "cannot write the ledger (KICK's record of changes); will retry")
			f.Schedule()
		}
	}
	// The successor needs the last notes, and this replica still leads.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownFlush)
	defer cancel()
	return f.ledger.Leave(ctx)
}

// gather waits for a delivered change, and then until no more are delivered. It reports false at the shutdown.
func (f *Flusher) gather(ctx context.Context) bool {
	var enough, longest <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return false
		case <-f.due:
			if enough = f.clock.After(flushDelay); longest == nil {
				longest = f.clock.After(longestFlushDelay)
			}
		case <-enough:
			return true
		case <-longest:
			return true
		}
	}
}

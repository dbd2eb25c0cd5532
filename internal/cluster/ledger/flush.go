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

// Flusher writes delivered changes to the ledger, many at a time.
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
	for {
		select {
		case <-ctx.Done():
			return f.flushLast(ctx)
		case <-f.due:
		}
		if !f.gather(ctx) {
			return f.flushLast(ctx)
		}
		if err := f.ledger.Flush(ctx); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "flush the ledger; will be tried again")
			f.Schedule()
		}
	}
}

// gather waits until no more changes are delivered. It reports false at the shutdown.
func (f *Flusher) gather(ctx context.Context) bool {
	enough, longest := f.clock.After(flushDelay), f.clock.After(longestFlushDelay)
	for {
		select {
		case <-ctx.Done():
			return false
		case <-f.due:
			enough = f.clock.After(flushDelay)
		case <-enough:
			return true
		case <-longest:
			return true
		}
	}
}

// flushLast writes what a successor needs at the shutdown, while this replica still leads.
func (f *Flusher) flushLast(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownFlush)
	defer cancel()
	return f.ledger.Leave(ctx)
}

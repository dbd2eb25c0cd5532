package changes

import (
	"context"

	"k8s.io/client-go/util/workqueue"
)

// inParallel is workqueue.ParallelizeUntil, except that a single piece runs on the caller's goroutine. Most sources have one consumer, and
// a new goroutine has to grow its stack several times for one API request.
func inParallel(ctx context.Context, workers, pieces int, do func(piece int)) {
	if pieces == 1 {
		do(0)
		return
	}
	workqueue.ParallelizeUntil(ctx, workers, pieces, do)
}

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// phaseTimeout ends a phase that hangs.
const phaseTimeout = 20 * time.Minute

// poll waits until done reports true.
func poll(ctx context.Context, interval time.Duration, what string, done func() (bool, error)) error {
	err := wait.PollUntilContextTimeout(ctx, interval, phaseTimeout, true, func(context.Context) (bool, error) { return done() })
	if err != nil {
		return fmt.Errorf("wait for %s: %w", what, errors.Join(err, context.Cause(ctx)))
	}
	return nil
}

// intervalFor is the pause between two polls of the workloads. Polling thousands of workloads must not take the CPU from KICK.
func intervalFor(keys []client.ObjectKey) time.Duration {
	return max(20*time.Millisecond, time.Duration(len(keys))*20*time.Microsecond)
}

// sleep waits for a duration, unless the context ends first.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// parallel runs a step for each of n indices, up to loaders at a time.
func parallel(ctx context.Context, n int, step func(index int) error) error {
	errs := make([]error, n)
	workqueue.ParallelizeUntil(ctx, loaders, n, func(i int) { errs[i] = step(i) })
	return errors.Join(append(errs, ctx.Err())...)
}

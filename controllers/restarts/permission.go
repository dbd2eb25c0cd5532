package restarts

import (
	"context"
	"fmt"
	"sync"
	"time"

	"k8s.io/utils/clock"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/request"
)

const (
	// decisionTTL is how long the facts of a decision to restart are good.
	decisionTTL = time.Second
	// stampTimeout ends a patch with all its retries. The API server itself gives one attempt 34 seconds.
	stampTimeout = 35 * time.Second
)

// errDecisionObsolete means that KICK has given up a patch. Like a conflict, it leads to a new decision.
var errDecisionObsolete = fmt.Errorf("the gate has closed, or %w", workload.ErrWorkloadChanged)

// stampWhileAllowed writes a stamp, and cancels the write once the gate closes. A patch can take long: client-go repeats it after a 429,
// and the API server may wait for a slow webhook. A short timeout would keep KICK from ever restarting behind such a webhook.
func (r *reconciliation) stampWhileAllowed(ctx context.Context, saved *v1alpha1.KickRequest, stamp string) error {
	if err := r.checkPolicyWatches(); err != nil {
		return err
	}
	if r.Timers.Since(r.beganAt) >= decisionTTL {
		if err := r.askGateAgain(ctx, saved); err != nil {
			return err
		}
	}
	ctx, cancelTimeout := context.WithTimeout(ctx, stampTimeout)
	defer cancelTimeout()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop := repeat(r.Timers, decisionTTL, func() {
		if err := r.askGateAgain(ctx, saved); err != nil {
			cancel(err)
		}
	})
	defer stop()
	err := r.workloads.Stamp(ctx, r.gathering.Workload, stamp)
	if cause := context.Cause(ctx); err != nil && cause != nil {
		return fmt.Errorf("patch workload %s: %w", r.gathering.Workload.Key, cause)
	}
	return err
}

// askGateAgain repeats the decision on what the caches show now. It does not call the API server, which may be what delays the restart.
func (r *reconciliation) askGateAgain(ctx context.Context, saved *v1alpha1.KickRequest) error {
	if err := r.checkPolicyWatches(); err != nil {
		return err
	}
	latest, err := r.latestRequest(ctx, r.gathering.Workload.Key)
	if err != nil {
		return err
	}
	if latest == nil || latest.UID != saved.UID || latest.Generation != saved.Generation {
		return errDecisionObsolete // A manual restart may have been withdrawn.
	}
	current, err := r.gathering.RefreshedFacts(ctx, saved)
	if err == nil && request.Next(saved.Status, current, r.Settings, r.Clock.Now()).Stamp == "" {
		return errDecisionObsolete
	}
	return err
}

func (r *reconciliation) checkPolicyWatches() error {
	if r.CheckPolicyWatches == nil {
		return nil
	}
	return r.CheckPolicyWatches(r.gathering.Workload.Key.Namespace)
}

// repeat calls a function at an interval. Once stop has returned, the function is not running and is not called again.
func repeat(timers clock.WithDelayedExecution, interval time.Duration, do func()) (stop func()) {
	var mu sync.Mutex
	var timer clock.Timer
	var tick func()
	tick = func() {
		mu.Lock()
		defer mu.Unlock()
		if timer != nil {
			do()
			timer = timers.AfterFunc(interval, tick)
		}
	}
	mu.Lock()
	defer mu.Unlock()
	timer = timers.AfterFunc(interval, tick)
	return func() {
		mu.Lock()
		defer mu.Unlock()
		timer.Stop()
		timer = nil
	}
}

package ledger

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/utils/clock"
)

func TestDeliveredChangesAreFlushedTogether(t *testing.T) {
	for name, tc := range map[string]struct {
		// every is the time between two changes.
		every   time.Duration
		changes int
		want    time.Duration
	}{
		"none comes":          {want: flushDelay},
		"a few come":          {every: 2 * time.Second, changes: 3, want: 3*2*time.Second + flushDelay},
		"they never end":      {every: 2 * time.Second, changes: int(maxFlushDelay / time.Second), want: maxFlushDelay},
		"the next comes late": {every: flushDelay + time.Second, changes: 1, want: flushDelay},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := NewFlusher(nil, clock.RealClock{})
				start := time.Now()
				f.Schedule()
				go func() {
					for range tc.changes {
						time.Sleep(tc.every)
						f.Schedule()
					}
				}()
				if !f.debounce(t.Context()) {
					t.Error("the end of the changes was taken for the shutdown")
				}
				if waited := time.Since(start); waited != tc.want {
					t.Errorf("flushed after %s, want %s", waited, tc.want)
				}
				time.Sleep(2 * maxFlushDelay) // All changes have come then.
			})
		})
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithTimeout(t.Context(), time.Second)
		defer stop()
		if NewFlusher(nil, clock.RealClock{}).debounce(ctx) {
			t.Error("the shutdown was not noticed")
		}
	})
}

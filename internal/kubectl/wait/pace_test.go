package wait

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
)

func TestThePauseGrowsWithTheWaitAndThePodsButNotPastTheTimeout(t *testing.T) {
	for name, tc := range map[string]struct {
		waited     time.Duration
		pods       int
		left, want time.Duration
	}{
		"a short wait":     {9 * time.Second, 3000, time.Hour, time.Second},
		"a longer wait":    {20 * time.Second, 3, time.Hour, 4 * time.Second},
		"many Pods":        {20 * time.Second, 300, time.Hour, 6 * time.Second},
		"a whole day":      {24 * time.Hour, 9000, time.Hour, time.Minute},
		"near the timeout": {time.Hour, 9000, 10 * time.Second, 5 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), tc.left)
			defer cancel()
			p := pace{beganAt: time.Now().Add(-tc.waited)}
			if got := p.pause(ctx, time.Now(), tc.pods); got != tc.want {
				t.Errorf("%s: %s, want %s", name, got, tc.want)
			}
		})
	}
}

func TestAnOutageCountsAsAPause(t *testing.T) {
	now := time.Unix(1000, 0)
	young := []freshness.Pod{{StableSince: now.Add(-5 * time.Second)}}
	for late, want := range map[time.Duration]bool{time.Second: false, 30 * time.Second: true} {
		if p := (pace{dueAt: now.Add(-late)}); p.needsSecondLook("shop", young, now) != want {
			t.Errorf("%s late: want a second look: %t", late, want)
		}
	}
}

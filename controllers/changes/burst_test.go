package changes

import (
	"testing"
	"time"
)

func TestOnlyRecentChangesWaitForABurst(t *testing.T) {
	for name, tc := range map[string]struct {
		backlog   int
		age, want time.Duration
	}{
		"a single change":          {0, 0, 0},
		"a few more sources":       {5, 0, 0},
		"a burst":                  {500, time.Second, 3 * time.Second},
		"a change from an outage":  {10000, time.Minute, 0},
		"a clock that jumped back": {500, -time.Hour, 4 * time.Second},
	} {
		if got := burstDelay(tc.backlog, tc.age); got != tc.want {
			t.Errorf("%s waits %s, want %s", name, got, tc.want)
		}
	}
}

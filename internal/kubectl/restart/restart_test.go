package restart

import (
	"testing"
	"time"
)

func TestEveryWaitCountsTowardTheTimeout(t *testing.T) {
	const s = time.Second
	for name, tc := range map[string]struct {
		options                      Options
		elapsed, decisions, restarts time.Duration
	}{
		"without a timeout": {Options{Wait: true}, 5 * s, decisionTimeout, 0},
		"without --wait":    {Options{Timeout: 2 * s}, 0, decisionTimeout, 0},
		"a long timeout":    {Options{Wait: true, Timeout: 60 * s}, 5 * s, decisionTimeout, 55 * s},
		"a short timeout":   {Options{Wait: true, Timeout: 4 * s}, s, 3 * s, 3 * s},
		"no time is left":   {Options{Wait: true, Timeout: 4 * s}, 9 * s, s, s},
	} {
		decisions := tc.options.timeForDecisions(tc.elapsed)
		if restarts := tc.options.timeLeft(tc.elapsed); decisions != tc.decisions || restarts != tc.restarts {
			t.Errorf("%s: %s for KICK's decisions and %s for the restarts", name, decisions, restarts)
		}
	}
}

package gate

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/stored"
)

// Restart is a restart that was made.
type Restart struct {
	// At is when it was stamped, zero for none.
	At time.Time
	// Streak counts the consecutive restarts, including this one, whose sources changed before the interval had passed.
	Streak int32
}

// longestInterval caps the growth of the minimum interval. The interval resets once the sources have not changed for this long.
const longestInterval = time.Hour

// interval is the time that has to pass after the restart.
func (r Restart) interval(shortest time.Duration) time.Duration {
	backoff := wait.Backoff{Duration: shortest, Factor: 2, Steps: int(r.Streak), Cap: max(shortest, longestInterval)}
	for backoff.Steps > 0 {
		backoff.Step()
	}
	return backoff.Duration
}

// NextStreak returns the streak of the next restart, whose first change came at changedAt. Each change that comes before the
// interval has passed makes the next interval longer.
func (r Restart) NextStreak(shortest time.Duration, changedAt time.Time) int32 {
	switch {
	case r.At.IsZero() || !changedAt.Before(r.At.Add(longestInterval)):
		return 0
	case changedAt.Before(r.At.Add(r.interval(shortest))) && r.interval(shortest) < longestInterval:
		return r.Streak + 1
	default:
		return r.Streak
	}
}

// FollowedAt returns a later restart that does not lengthen the streak.
func (r Restart) FollowedAt(at time.Time) Restart {
	if !r.At.IsZero() && !at.Before(r.At.Add(longestInterval)) {
		return Restart{At: at}
	}
	return Restart{At: at, Streak: r.Streak}
}

// minInterval keeps apart the restarts of one workload, so that a fight over a source does not become an outage. A
// person who asks for a restart does not wait.
func minInterval(input Input) *Block {
	shortest := input.Scope.MinInterval()
	if shortest == 0 || input.Last.At.IsZero() || input.Latest.IsZero() || input.Manual {
		return nil
	}
	interval := input.Last.interval(shortest)
	until := input.Last.At.Add(interval)
	if !input.Now.Before(until) {
		return nil
	}
	block := timed(stored.MinInterval, until,
		fmt.Sprintf("restarted at %s; the next restart may follow %s later", input.Last.At.UTC().Format(time.RFC3339), interval))
	if input.Last.Streak > 0 {
		block.Message += fmt.Sprintf(", since the sources keep changing (%d times in a row too soon); they are written by %s",
			input.Last.Streak, input.Writers)
	}
	return block
}

// quiet waits for a pause in the changes, so that related changes cause one restart. MaxQuiet bounds the wait. A manual
// restart does not wait.
func quiet(input Input) *Block {
	if block := unsteady(input); block != nil && !input.Manual {
		return block
	}
	period, most := input.Scope.Quiet()
	if period == 0 || input.Latest.IsZero() || input.Manual {
		return nil
	}
	until := instant.Earliest(input.Latest.Add(period), input.Since.Add(most))
	if !input.Now.Before(until) {
		return nil
	}
	return timed(stored.QuietPeriod, until,
		fmt.Sprintf("collecting changes until none has come for %s, for at most %s", period, most))
}

// timed is a wait that ends by itself.
func timed(why stored.Wait, until time.Time, message string) *Block {
	return &Block{Wait: why, Message: message, RecheckAt: until, EndsAt: until.UTC().Format(time.RFC3339)}
}

func whyQuiet(input Input) string {
	period, _ := input.Scope.Quiet()
	return waited(input, period, fmt.Sprintf("the last change came %s ago, and the quiet period is %s",
		input.Now.Sub(input.Latest).Truncate(time.Second), period))
}

func whyIntervalAllows(input Input) string {
	passed := "no restart came before"
	if at := input.Last.At; !at.IsZero() {
		passed = fmt.Sprintf("the last restart was at %s, and the minimum interval has passed", at.UTC().Format(time.RFC3339))
	}
	return waited(input, input.Scope.MinInterval(), passed)
}

// waited says why a timed link allows a restart: its time has passed, or there is nothing to wait for.
func waited(input Input, period time.Duration, passed string) string {
	switch {
	case period == 0:
		return "none asked for"
	case input.Latest.IsZero():
		return "no change waits for a restart"
	case input.Manual:
		return "does not hold back a restart by hand"
	default:
		return passed
	}
}

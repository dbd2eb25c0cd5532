package gate

import (
	"cmp"
	"fmt"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/stored"
	"github.com/kick-dev/kick/internal/core/words"
)

// Restart is a restart that was made.
type Restart struct {
	// At is when it was stamped, zero for none.
	At time.Time
	// Streak is how often the interval after the restart is doubled.
	Streak int32
}

const (
	// MaxStreak is the streak at which the interval has reached maxGrowth.
	MaxStreak = 4
	// The interval grows to at most maxGrowth times its first value, and not beyond longestInterval.
	maxGrowth, longestInterval = 10, time.Hour
)

// interval is the time that has to pass after the restart.
func (r Restart) interval(shortest time.Duration) time.Duration {
	if shortest >= longestInterval {
		return shortest
	}
	return min(shortest<<min(max(r.Streak, 0), MaxStreak), maxGrowth*shortest, longestInterval)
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
		fmt.Sprintf("the last restart was at %s; waiting for the minimum interval of %s between restarts",
			input.Last.At.UTC().Format(time.RFC3339), interval))
	if interval > shortest {
		block.Message += fmt.Sprintf("; frequent changes have lengthened the interval, and it ends early if the changes stop for %s; they "+
			"are written by %s",
			shortest, Writers(input.Writers, input.Brings.Newest()))
		block.RecheckAt = instant.Earliest(until, input.Latest.Add(shortest))
	}
	return block
}

// Writers says who writes some sources, given the field managers of each.
func Writers(managers map[deps.Source]string, sources []deps.Source) string {
	var writers []string
	for _, source := range sources {
		writers = append(writers, fmt.Sprintf("%s (%s %s)", cmp.Or(managers[source], "an unknown writer"), source.Kind, source.Name))
	}
	return words.Some(writers)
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
		fmt.Sprintf("waiting until there has been no further change for %s (the quiet period), so that related changes cause one restart; "+
			"the wait lasts at most %s", period, most))
}

// timed is a wait that ends by itself.
func timed(why stored.Wait, until time.Time, message string) *Block {
	return &Block{Wait: why, Message: message, RecheckAt: until, EndsAt: until.UTC().Format(time.RFC3339)}
}

func whyQuiet(input Input) string {
	period, _ := input.Scope.Quiet()
	return waited(input, period, fmt.Sprintf("the last change was %s ago, and the quiet period is %s",
		input.Now.Sub(input.Latest).Truncate(time.Second), period))
}

func whyIntervalAllows(input Input) string {
	passed := "there was no earlier restart"
	if at := input.Last.At; !at.IsZero() {
		passed = fmt.Sprintf("the last restart was at %s, and the minimum interval has passed", at.UTC().Format(time.RFC3339))
	}
	return waited(input, input.Scope.MinInterval(), passed)
}

// waited says why a timed link allows a restart: its time has passed, or there is nothing to wait for.
func waited(input Input, period time.Duration, passed string) string {
	switch {
	case period == 0:
		return "not configured"
	case input.Latest.IsZero():
		return "no change is waiting for a restart"
	case input.Manual:
		return "does not apply to a manual restart"
	default:
		return passed
	}
}

//go:build wrongclock

package process

import (
	"os"
	"strings"
	"time"

	"k8s.io/utils/clock"
)

// clockEnv names a file that holds the offset of the node's clock, as a Go duration. Each call of Now reads the file. Only test builds
// use it.
const clockEnv = "KICK_TEST_CLOCK"

// LocalClock is a clock that can be set.
func LocalClock() clock.PassiveClock { return wrongClock{} }

type wrongClock struct{}

// Now implements clock.PassiveClock.
func (wrongClock) Now() time.Time {
	content, _ := os.ReadFile(os.Getenv(clockEnv))
	offset, _ := time.ParseDuration(strings.TrimSpace(string(content))) // Without a file the offset is zero.
	return time.Now().Round(0).Add(offset)
}

// Since implements clock.PassiveClock.
func (c wrongClock) Since(instant time.Time) time.Duration { return c.Now().Sub(instant) }

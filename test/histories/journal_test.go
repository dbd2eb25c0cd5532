package histories

import (
	"flag"
	"fmt"
	"strings"
)

// reporter is what the model needs of testing.T or rapid.T.
type reporter interface {
	Fatalf(format string, args ...any)
}

// journal is the story of a history, for the person who looks into a failure.
type journal struct {
	t     reporter
	lines []func() string
	// failure is the first fault that ends a history at once, such as a panic or a busy loop.
	failure string
}

const clockFormat = "15:04:05.000"

var storyLines = flag.Int("story", 150, "how many events to print before a failure")

// logf adds a line to the journal. The arguments are formatted later and must not change.
func (c *cluster) logf(format string, args ...any) {
	at := c.now
	c.lines = append(c.lines, func() string { return at.Format(clockFormat) + " " + fmt.Sprintf(format, args...) })
}

// recentLog returns the end of the journal.
func (c *cluster) recentLog() string {
	var lines []string
	for _, line := range c.lines[max(0, len(c.lines)-*storyLines):] {
		lines = append(lines, line())
	}
	return strings.Join(lines, "\n")
}

// fail records a fault. It may run on a manager's goroutine, which cannot end the test.
func (c *cluster) fail(format string, args ...any) {
	if c.failure == "" {
		c.failure = c.now.Format(clockFormat) + ": " + fmt.Sprintf(format, args...)
	}
}

// fatalf ends the test with the end of the journal. Only the goroutine of the test may call it.
func (c *cluster) fatalf(format string, args ...any) {
	c.t.Fatalf("%s\n%s", c.recentLog(), fmt.Sprintf(format, args...))
}

// report ends the test if there was a fault.
func (c *cluster) report() {
	if c.failure != "" {
		c.fatalf("%s", c.failure)
	}
}

// askJudge ends the test if the trace shows a broken promise.
func (c *cluster) askJudge() {
	if broken := c.trace.Broken(); len(broken) > 0 {
		const mark = "\nbroken promise: " // The command soak searches for it.
		c.t.Fatalf("%s", c.recentLog()+mark+strings.Join(broken, mark))
	}
}

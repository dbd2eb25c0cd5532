package simulator

import (
	"flag"
	"fmt"
	"strings"
)

// Reporter is what the simulator needs of testing.T or rapid.T.
type Reporter interface {
	Fatalf(format string, args ...any)
}

// journal is the story of a history, for the person who looks into a failure.
type journal struct {
	t     Reporter
	lines []func() string
	// failure is the first fault that ends a history at once, such as a panic or a busy loop.
	failure string
}

const clockFormat = "15:04:05.000"

var storyLines = flag.Int("story", 150, "how many events to print before a failure")

// Logf adds a line to the journal. The arguments are formatted later and must not change.
func (c *Cluster) Logf(format string, args ...any) {
	at := c.Now
	c.lines = append(c.lines, func() string { return at.Format(clockFormat) + " " + fmt.Sprintf(format, args...) })
}

// RecentLog returns the end of the journal.
func (c *Cluster) RecentLog() string {
	var lines []string
	if len(c.lines) > *storyLines {
		lines = append(lines, fmt.Sprintf("(add -story=%d to see all events)", len(c.lines)))
	}
	for _, line := range c.lines[max(0, len(c.lines)-*storyLines):] {
		lines = append(lines, line())
	}
	return strings.Join(lines, "\n")
}

// Fail records a fault. It may run on a manager's goroutine, which cannot end the test.
func (c *Cluster) Fail(format string, args ...any) {
	if c.failure == "" {
		c.failure = c.Now.Format(clockFormat) + ": " + fmt.Sprintf(format, args...)
	}
}

// Fatalf ends the test with the end of the journal. Only the goroutine of the test may call it.
func (c *Cluster) Fatalf(format string, args ...any) {
	c.t.Fatalf("%s\n%s", c.RecentLog(), fmt.Sprintf(format, args...))
}

// report ends the test if there was a fault.
func (c *Cluster) report() {
	if c.failure != "" {
		c.Fatalf("%s", c.failure)
	}
}

// AskJudge ends the test if the trace shows a broken promise.
func (c *Cluster) AskJudge() {
	if broken := c.Trace.Broken(); len(broken) > 0 {
		const mark = "\nbroken promise: " // The command soak searches for it.
		c.t.Fatalf("%s", c.RecentLog()+mark+strings.Join(broken, mark))
	}
}

package testbed

import (
	"fmt"
	"io"
	"strings"
	"time"
)

// reporter tells how a build goes on.
type reporter struct{ out io.Writer }

// report writes a line of progress, also where an error has several. A build does not fail when nobody reads its progress.
func (r reporter) report(part, format string, arguments ...any) {
	words := strings.Fields(fmt.Sprintf(format, arguments...))
	_, _ = fmt.Fprintf(r.out, "%-12s %s\n", part, strings.Join(words, " "))
}

// progressInterval is how long something may take without a line of progress.
const progressInterval = 15 * time.Second

// reportEvery writes a line of progress at an interval, until the returned
// function is called.
func (r reporter) reportEvery(part, activity string) (stop func()) {
	began := time.Now()
	done := make(chan struct{})
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		ticker := time.NewTicker(progressInterval)
		defer ticker.Stop()
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
				r.report(part, "%s (%s)", activity, time.Since(began).Round(time.Second))
			}
		}
	}()
	return func() {
		close(done)
		<-ended
	}
}

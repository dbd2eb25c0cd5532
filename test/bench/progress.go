package main

import (
	"fmt"
	"io"
	"sync"
	"time"
)

// progressInterval is the longest time for which a run prints nothing.
const progressInterval = 15 * time.Second

// progress prints what a run is doing. Several goroutines may use it.
type progress struct {
	out   io.Writer
	began time.Time

	mu       sync.Mutex
	activity string
	status   func() string
}

func (p *progress) Write(text []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.out.Write(text)
}

// begin announces the next activity.
func (p *progress) begin(format string, values ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.activity = fmt.Sprintf(format, values...)
	p.print(p.activity)
}

// show adds a status to the repeated lines. Nil removes it.
func (p *progress) show(status func() string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.status = status
}

// repeatEvery repeats the activity with its status, until the returned function is called.
func (p *progress) repeatEvery(interval time.Duration) (stop func()) {
	done := make(chan struct{})
	var repeating sync.WaitGroup
	repeating.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(interval):
				p.repeat()
			}
		}
	})
	return func() {
		close(done)
		repeating.Wait()
	}
}

func (p *progress) repeat() {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.status != nil:
		p.print("  " + p.activity + ": " + p.status())
	case p.activity != "":
		p.print("  " + p.activity)
	}
}

// print writes a line with the time since the run began. The caller holds the lock.
func (p *progress) print(line string) {
	seconds := int(time.Since(p.began).Seconds())
	fmt.Fprintf(p.out, "[%02d:%02d] %s\n", seconds/60, seconds%60, line)
}

package runner

import (
	"net/http"
	"time"

	"k8s.io/utils/clock"

	"github.com/kick-dev/kick/test/internal/must"
)

// virtualClock shows the time of the simulator. Its timers panic, except AfterFunc: the controllers wait in their queues only.
type virtualClock struct {
	clock.Clock
	now   func() time.Time
	after func(time.Duration, func())
}

func (v virtualClock) AfterFunc(d time.Duration, do func()) clock.Timer {
	timer := &virtualTimer{}
	v.after(d, func() {
		if !timer.stopped {
			do()
		}
	})
	return timer
}

type virtualTimer struct {
	clock.Timer
	stopped bool
}

func (t *virtualTimer) Stop() bool {
	t.stopped = true
	return true
}

// Now has nanoseconds, as a real clock does. They stay below the microsecond, which is the step of the simulator.
func (v virtualClock) Now() time.Time {
	now := v.now().Truncate(time.Microsecond)
	return now.Add(time.Duration(now.Unix() % 1000))
}

func (v virtualClock) Since(t time.Time) time.Duration { return v.Now().Sub(t) }

// RoundTrip responds with the Date header of the API server.
func (c *Cluster) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{Header: http.Header{"Date": {c.Now.Format(http.TimeFormat)}}}, nil
}

func (m *Manager) syncClock() {
	must.Value(m.clock.Wrap(m.c).RoundTrip(nil)) //nolint:bodyclose // the answer has no body
}

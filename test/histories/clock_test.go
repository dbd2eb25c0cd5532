package histories

import (
	"slices"
	"sort"
	"time"
)

// startTime is when all histories begin.
var startTime = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

// scheduledEvent is a future event of the simulation.
type scheduledEvent struct {
	at time.Time
	do func()
}

// after schedules an event. Events that are due at the same time run in the order in which they were scheduled.
func (c *cluster) after(d time.Duration, do func()) {
	at := c.now.Add(d)
	i := sort.Search(len(c.eventQueue), func(i int) bool { return c.eventQueue[i].at.After(at) })
	c.eventQueue = slices.Insert(c.eventQueue, i, scheduledEvent{at, do})
}

// advance moves the clock forward and runs the events that become due.
func (c *cluster) advance(d time.Duration) {
	end := c.now.Add(d)
	for len(c.eventQueue) > 0 && !c.eventQueue[0].at.After(end) {
		next := c.eventQueue[0]
		c.eventQueue = slices.Delete(c.eventQueue, 0, 1)
		c.setTime(next.at)
		next.do()
		c.report()
	}
	c.setTime(end)
}

// setTime moves the clock forward.
func (c *cluster) setTime(later time.Time) {
	c.now = latest(c.now, later)
}

// latest returns the latest of some times.
func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// second is the current time in whole seconds, as the API server writes it.
func (c *cluster) second() time.Time { return c.now.Truncate(time.Second) }

// repeat runs an event at an interval, until stop is called.
func (c *cluster) repeat(interval time.Duration, do func()) (stop func()) {
	stopped := false
	var tick func()
	tick = func() {
		if !stopped {
			do()
			c.after(interval, tick)
		}
	}
	c.after(interval, tick)
	return func() { stopped = true }
}

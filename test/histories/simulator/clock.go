package simulator

import (
	"slices"
	"sort"
	"time"
)

// StartTime is when all histories begin.
var StartTime = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

// scheduledEvent is a future event of the simulation.
type scheduledEvent struct {
	at time.Time
	do func()
}

// After schedules an event. Events that are due at the same time run in the order in which they were scheduled.
func (c *Cluster) After(d time.Duration, do func()) {
	at := c.Now.Add(d)
	i := sort.Search(len(c.eventQueue), func(i int) bool { return c.eventQueue[i].at.After(at) })
	c.eventQueue = slices.Insert(c.eventQueue, i, scheduledEvent{at, do})
}

// Advance moves the clock forward and runs the events that become due.
func (c *Cluster) Advance(d time.Duration) {
	end := c.Now.Add(d)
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
func (c *Cluster) setTime(later time.Time) {
	c.Now = Latest(c.Now, later)
}

// Latest returns the latest of some times.
func Latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// Second is the current time in whole seconds, as the API server writes it.
func (c *Cluster) Second() time.Time { return c.Now.Truncate(time.Second) }

// Repeat runs an event at an interval, until stop is called.
func (c *Cluster) Repeat(interval time.Duration, do func()) (stop func()) {
	stopped := false
	var tick func()
	tick = func() {
		if !stopped {
			do()
			c.After(interval, tick)
		}
	}
	c.After(interval, tick)
	return func() { stopped = true }
}

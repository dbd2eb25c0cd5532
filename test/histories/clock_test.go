package histories

import (
	"slices"
	"sort"
	"time"
)

// startTime is when all histories begin.
var startTime = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

// scheduledEvent is a future event on the agenda.
type scheduledEvent struct {
	at time.Time
	do func()
}

// after puts an event on the agenda, behind all events that are due no later.
func (c *cluster) after(d time.Duration, do func()) {
	at := c.now.Add(d)
	i := sort.Search(len(c.eventQueue), func(i int) bool { return c.eventQueue[i].at.After(at) })
	c.eventQueue = slices.Insert(c.eventQueue, i, scheduledEvent{at, do})
}

// advance lets time pass and runs the events that fall due.
func (c *cluster) advance(d time.Duration) {
	end := c.now.Add(d)
	for len(c.eventQueue) > 0 && !c.eventQueue[0].at.After(end) {
		next := c.eventQueue[0]
		c.eventQueue = slices.Delete(c.eventQueue, 0, 1)
		c.setTime(next.at)
		next.do()
		c.oracle.report()
	}
	c.setTime(end)
}

// setTime moves the clock on. It lets the judge look for omissions on the way.
func (c *cluster) setTime(later time.Time) {
	if !later.After(c.now) {
		return
	}
	for next := c.oracle.nextAudit(); !next.After(later); next = c.oracle.nextAudit() {
		c.now = latest(c.now, next)
		c.oracle.audit()
		c.oracle.report()
	}
	c.now = later
	c.reconciles = 0
}

// latest returns the latest of some times.
func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// second is the present time as the API server writes it.
func (c *cluster) second() time.Time { return c.now.Truncate(time.Second) }

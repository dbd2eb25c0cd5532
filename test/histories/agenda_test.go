package histories

import (
	"slices"
	"sort"
	"time"
)

// noon is when all histories begin.
var noon = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

// entry is a future event on the agenda.
type entry struct {
	at time.Time
	do func()
}

// after puts an event on the agenda, behind all events that are due no later.
func (c *cluster) after(d time.Duration, do func()) {
	at := c.now.Add(d)
	i := sort.Search(len(c.agenda), func(i int) bool { return c.agenda[i].at.After(at) })
	c.agenda = slices.Insert(c.agenda, i, entry{at, do})
}

// pass lets time pass and runs the events that fall due.
func (c *cluster) pass(d time.Duration) {
	end := c.now.Add(d)
	for len(c.agenda) > 0 && !c.agenda[0].at.After(end) {
		next := c.agenda[0]
		c.agenda = slices.Delete(c.agenda, 0, 1)
		c.reach(next.at)
		next.do()
		c.judge.report()
	}
	c.reach(end)
}

// reach moves the clock on. It lets the judge look for omissions on the way.
func (c *cluster) reach(later time.Time) {
	if !later.After(c.now) {
		return
	}
	for next := c.judge.nextAudit(); !next.After(later); next = c.judge.nextAudit() {
		c.now = latest(c.now, next)
		c.judge.audit()
		c.judge.report()
	}
	c.now, c.reconciles = later, 0
}

// latest returns the latest of some times.
func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// second is the present time as the API server writes it.
func (c *cluster) second() time.Time { return c.now.Truncate(time.Second) }

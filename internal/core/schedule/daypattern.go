package schedule

import (
	"strconv"
	"time"
)

// dayPatterns is a set of patterns of 24 hours. In two days with the same pattern, each window is active at the same times. Days have to be
// given in their order, and begin at the same time of day.
type dayPatterns struct {
	schedules []Schedule
	cursors   []cursor
	patterns  map[string]bool
	text      []byte
}

func (d *dayPatterns) add(from time.Time) {
	if d.patterns == nil {
		d.patterns = map[string]bool{}
		for _, schedule := range d.schedules {
			d.cursors = append(d.cursors, schedule.newCursor().cursors...)
		}
	}
	d.patterns[string(d.pattern(from))] = true
}

func (d *dayPatterns) contains(from time.Time) bool {
	return d.patterns != nil && d.patterns[string(d.pattern(from))]
}

// pattern is valid until the next call.
func (d *dayPatterns) pattern(from time.Time) []byte {
	d.text = d.text[:0]
	for i := range d.cursors {
		d.text = append(d.cursors[i].describe(d.text, from), ';')
	}
	return d.text
}

// describe adds the pattern of one window: for each local date that can affect the day, whether the window starts on that date.
func (c *cursor) describe(text []byte, from time.Time) []byte {
	const longest = 2 * day // Longer windows are not described by dates.
	to := from.Add(day)
	c.moveTo(from)
	if c.unchangedBefore(to) {
		return strconv.AppendBool(text, c.active)
	}
	if c.active && c.coversDay(from) {
		return strconv.AppendBool(text, c.active)
	}
	before := from.Add(-c.duration)
	zone := zonePeriodAt(before, c.zone)
	offsetChanges := !zone.unbounded() && zone.end.Before(to)
	if c.once != nil || c.duration > longest || offsetChanges {
		return strconv.AppendInt(text, from.Unix(), 10) // This day matches no other.
	}
	text = strconv.AppendInt(text, int64(zone.offset/time.Second), 10)
	for date := zone.wallClock(before).Truncate(day); date.Before(zone.wallClock(to)); date = date.Add(day) {
		text = strconv.AppendBool(text, c.starts.matchesDate(date))
	}
	return text
}

// coversDay reports whether one occurrence of a recurring window lasts for all of the 24 hours after from.
func (w Window) coversDay(from time.Time) bool {
	if w.once != nil || w.duration < day {
		return false
	}
	start := w.nextStart(from.Add(day - w.duration))
	return !start.IsZero() && !start.After(from)
}

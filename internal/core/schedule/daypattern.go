package schedule

import (
	"strconv"
	"strings"
	"time"
)

// dayPattern describes the 24 hours after from. On two days with the same description, each window is active at the same times.
func dayPattern(windows []Window, from time.Time) string {
	var text strings.Builder
	for _, w := range windows {
		w.describe(&text, from)
	}
	return text.String()
}

// describe adds the pattern of one window: for each local date that can affect the day, whether the window starts on that date.
func (w Window) describe(text *strings.Builder, from time.Time) {
	const longest = 2 * day // Longer windows are not described by dates.
	to := from.Add(day)
	before := from.Add(-w.duration)
	zone := spanAt(before, w.zone)
	switch {
	case w.coversDay(from):
		text.WriteString("all day;")
	case !w.activeAt(from) && !w.beginsBefore(from, to):
		text.WriteString("not at all;")
	case w.once != nil || w.duration > longest || !zone.endless() && zone.end.Before(to):
		text.WriteString(strconv.FormatInt(from.Unix(), 10) + ";") // This day matches no other.
	default:
		text.WriteString(zone.offset.String())
		for date := zone.wall(before).Truncate(day); date.Before(zone.wall(to)); date = date.Add(day) {
			text.WriteString(strconv.FormatBool(w.starts.Next(date.Add(-time.Nanosecond)).Before(date.Add(day))))
		}
		text.WriteByte(';')
	}
}

// coversDay reports whether one occurrence of the window lasts for all of the 24 hours after from.
func (w Window) coversDay(from time.Time) bool {
	if w.once != nil {
		return w.activeAt(from) && w.activeAt(from.Add(day))
	}
	start := w.nextStart(from.Add(day - w.duration))
	return w.duration >= day && !start.IsZero() && !start.After(from)
}

// beginsBefore reports whether the window begins after an instant and before another.
func (w Window) beginsBefore(after, before time.Time) bool {
	start := w.nextStart(after)
	return !start.IsZero() && start.Before(before)
}

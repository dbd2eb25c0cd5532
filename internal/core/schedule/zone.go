package schedule

import (
	"time"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// zonePeriod is a stretch of time in which the clocks of a zone are not changed.
type zonePeriod struct {
	// offset is how far the zone is ahead of UTC.
	offset time.Duration
	// end is the instant of the next change, the zero time if there is none.
	end time.Time
}

// zonePeriodAt returns the span that holds an instant.
func zonePeriodAt(at time.Time, zone *time.Location) zonePeriod {
	local := at.In(zone)
	_, seconds := local.Zone()
	_, end := local.ZoneBounds()
	if !end.IsZero() && !end.After(at) {
		// ZoneBounds ends every year after 365 days, so on the last day of a leap year the end lies in the past.
		end = end.Add(day)
	}
	return zonePeriod{offset: time.Duration(seconds) * time.Second, end: end.UTC()}
}

func (s zonePeriod) unbounded() bool { return s.end.IsZero() }

// wallClock is what the clocks show at an instant, as a time in UTC, where arithmetic has no gaps.
func (s zonePeriod) wallClock(at time.Time) time.Time { return at.UTC().Add(s.offset) }

// fromWallClock is when the clocks show a wall-clock time.
func (s zonePeriod) fromWallClock(wall time.Time) time.Time { return wall.Add(-s.offset) }

// FromWallClock returns the first instant at which the clocks of a zone show a wall-clock time, given in UTC, or have skipped it.
func FromWallClock(wall time.Time, zone *time.Location) time.Time {
	for at := wall.Add(-day); ; {
		now := zonePeriodAt(at, zone)
		if found := now.fromWallClock(wall); now.unbounded() || found.Before(now.end) {
			return timeutil.Latest(found, at).In(zone)
		}
		at = now.end
	}
}

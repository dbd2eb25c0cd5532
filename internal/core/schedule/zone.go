package schedule

import (
	"time"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// zonePeriod is a period in which the UTC offset of a time zone does not change.
type zonePeriod struct {
	// offset is how far the zone is ahead of UTC.
	offset time.Duration
	// end is the instant of the next change, the zero time if there is none.
	end time.Time
}

// zonePeriodAt returns the period that contains an instant.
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

func (p zonePeriod) unbounded() bool { return p.end.IsZero() }

// wallClock is what the clocks show at an instant, as a time in UTC, where arithmetic has no gaps.
func (p zonePeriod) wallClock(at time.Time) time.Time { return at.UTC().Add(p.offset) }

// fromWallClock is when the clocks show a wall-clock time.
func (p zonePeriod) fromWallClock(wall time.Time) time.Time { return wall.Add(-p.offset) }

// FromWallClock returns the first instant at which the clocks of a zone show a wall-clock time, given in UTC, or have skipped it.
func FromWallClock(wall time.Time, zone *time.Location) time.Time {
	for at := wall.Add(-day); ; {
		period := zonePeriodAt(at, zone)
		if found := period.fromWallClock(wall); period.unbounded() || found.Before(period.end) {
			return timeutil.Latest(found, at).In(zone)
		}
		at = period.end
	}
}

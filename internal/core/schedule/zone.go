package schedule

import (
	"time"

	"github.com/kick-dev/kick/internal/core/instant"
)

// span is a stretch of time in which the clocks of a zone are not changed.
type span struct {
	// offset is how far the zone is ahead of UTC.
	offset time.Duration
	// end is the instant of the next change, the zero time if there is none.
	end time.Time
}

// spanAt returns the span that holds an instant.
func spanAt(at time.Time, zone *time.Location) span {
	local := at.In(zone)
	_, seconds := local.Zone()
	_, end := local.ZoneBounds()
	if !end.IsZero() && !end.After(at) {
		// ZoneBounds ends every year after 365 days, so on the last day of a leap year the end lies in the past.
		end = end.Add(day)
	}
	return span{offset: time.Duration(seconds) * time.Second, end: end.UTC()}
}

func (s span) endless() bool { return s.end.IsZero() }

// wall is what the clocks show at an instant, as a time in UTC, where arithmetic has no gaps.
func (s span) wall(at time.Time) time.Time { return at.UTC().Add(s.offset) }

// instant is when the clocks show a wall-clock time.
func (s span) instant(wall time.Time) time.Time { return wall.Add(-s.offset) }

// Reached returns the first instant at which the clocks of a zone show a wall-clock time, given in UTC, or have skipped it.
func Reached(wall time.Time, zone *time.Location) time.Time {
	for at := wall.Add(-day); ; {
		now := spanAt(at, zone)
		if found := now.instant(wall); now.endless() || found.Before(now.end) {
			return instant.Latest(found, at).In(zone)
		}
		at = now.end
	}
}

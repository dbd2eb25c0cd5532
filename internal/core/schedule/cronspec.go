package schedule

import (
	"math/bits"
	"time"

	"github.com/robfig/cron/v3"
)

// cronSpec holds the wall-clock times at which a cron expression matches, with one bit for each value of a field. Its times are in UTC,
// where arithmetic has no gaps. The search of the cron library counts through seconds and minutes, which is too slow for a schedule
// with an edge every minute.
type cronSpec struct {
	minutes, hours, days, months, weekdays uint64
	// eitherDay is true if both the day of the month and of the week are restricted. One of them then has to match.
	eitherDay bool
}

// wildcardBit is the bit by which the cron library marks a field that is not restricted.
const wildcardBit = 1 << 63

func newCronSpec(spec *cron.SpecSchedule) cronSpec {
	return cronSpec{
		minutes: spec.Minute &^ wildcardBit, hours: spec.Hour &^ wildcardBit, days: spec.Dom, months: spec.Month, weekdays: spec.Dow,
		eitherDay: (spec.Dom|spec.Dow)&wildcardBit == 0,
	}
}

// next returns the first start after a time, the zero time if there is none within five years.
func (s cronSpec) next(after time.Time) time.Time {
	const maxLookahead = 5 * Horizon
	at := after.Truncate(time.Minute).Add(time.Minute)
	date := at.Truncate(day)
	from := at.Sub(date)
	for end := date.Add(maxLookahead); date.Before(end); from = 0 {
		if s.matchesDate(date) {
			if timeOfDay, found := s.firstFrom(from); found {
				return date.Add(timeOfDay)
			}
		}
		if year, month, _ := date.Date(); hasBit(s.months, int(month)) {
			date = date.Add(day)
		} else {
			date = time.Date(year, month+1, 1, 0, 0, 0, 0, time.UTC)
		}
	}
	return time.Time{}
}

// matchesDate reports whether there are starts on a date.
func (s cronSpec) matchesDate(date time.Time) bool {
	_, month, dayOfMonth := date.Date()
	if !hasBit(s.months, int(month)) {
		return false
	}
	byMonth := hasBit(s.days, dayOfMonth)
	byWeek := hasBit(s.weekdays, int(date.Weekday()))
	if s.eitherDay {
		return byMonth || byWeek
	}
	return byMonth && byWeek
}

// matchesTime reports whether a time is a start.
func (s cronSpec) matchesTime(wall time.Time) bool {
	timeOfDayMatches := hasBit(s.hours, wall.Hour()) && hasBit(s.minutes, wall.Minute()) && wall.Second() == 0
	return timeOfDayMatches && s.matchesDate(wall)
}

// firstFrom returns the first start of a day from a whole minute on, as a time of day.
func (s cronSpec) firstFrom(from time.Duration) (time.Duration, bool) {
	hour := int(from / time.Hour)
	minute := int(from % time.Hour / time.Minute)
	if later := s.minutes >> minute << minute; hasBit(s.hours, hour) && later != 0 {
		return clock(hour, bits.TrailingZeros64(later)), true
	}
	later := s.hours >> (hour + 1) << (hour + 1)
	return clock(bits.TrailingZeros64(later), bits.TrailingZeros64(s.minutes)), later != 0 && s.minutes != 0
}

// last is the time of day of a day's last start.
func (s cronSpec) last() time.Duration { return clock(bits.Len64(s.hours)-1, bits.Len64(s.minutes)-1) }

// longestGap is the longest time between two successive starts of one day.
func (s cronSpec) longestGap() time.Duration {
	gap := time.Duration(longestStep(s.minutes)) * time.Minute
	return max(gap, clock(longestStep(s.hours), bits.TrailingZeros64(s.minutes)-bits.Len64(s.minutes)+1))
}

// longestStep is the largest difference between two successive values of a field.
func longestStep(field uint64) (longest int) {
	for field >>= bits.TrailingZeros64(field); field > 1; {
		step := bits.TrailingZeros64(field>>1) + 1
		longest = max(longest, step)
		field >>= step
	}
	return longest
}

func hasBit(field uint64, value int) bool { return field>>value&1 == 1 }

func clock(hour, minute int) time.Duration { return time.Duration(hour*60+minute) * time.Minute }

// Package calendar shows when a policy is open.
package calendar

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/schedule"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Calendar of one policy, over some days.
type Calendar struct {
	Namespace, Policy string
	Kind              string
	Now               time.Time
	// Days begin at midnight in the zone of the calendar.
	Days []Day
	Zone *time.Location
	// Openings are the times at which the policy is open, from the first midnight to the last.
	Openings []schedule.Span
	// Complete is false if there are too many openings to list.
	Complete bool
	// Windows describes each window of the policy.
	Windows []string
	// Notes mention special cases, such as a suspended policy or an invalid schedule.
	Notes []string
	// Summary says in words when the policy opens next.
	Summary string
}

// Day is a day of the calendar, whatever its length.
type Day struct {
	From, To time.Time
	// ClockChange is true if the clocks change on that day.
	ClockChange bool
	// Open holds the openings of the day, in wall-clock minutes since midnight.
	Open []Bar
	// Frozen holds the times at which a Deny window is active.
	Frozen []Bar
}

// Bar is a part of a day.
type Bar struct {
	From, To int
	Span     schedule.Span
}

const minutesPerDay = 24 * 60

// Of makes the calendar of a policy, starting today. A nil zone means the zone of the windows if they share one, and UTC otherwise.
func Of(kickPolicy v1alpha1.Policy, now time.Time, days int, zone *time.Location) Calendar {
	parsed, _ := policy.Parse(kickPolicy)
	if zone == nil {
		zone = zoneOf(parsed.Schedule)
	}
	c := Calendar{
		Kind: kickPolicy.PolicyKind(), Namespace: kickPolicy.GetNamespace(), Policy: kickPolicy.GetName(), Now: now.In(zone), Zone: zone,
	}
	year, month, day := now.In(zone).Date()
	for i := range days {
		c.Days = append(c.Days, Day{
			From: startOfDay(year, month, day+i, zone), To: startOfDay(year, month, day+i+1, zone),
		})
	}
	c.Openings, c.Complete = parsed.Schedule.Openings(c.Days[0].From, c.Days[days-1].To)
	freezes, freezesComplete := parsed.Schedule.DenyPeriods().Openings(c.Days[0].From, c.Days[days-1].To)
	if !c.Complete && len(c.Openings) > 0 { // The days beyond the list would look closed.
		last := c.Openings[len(c.Openings)-1].To
		c.Days = slices.DeleteFunc(c.Days, func(d Day) bool { return d.To.After(last) && d.From.After(now) })
	}
	c.Complete = c.Complete && freezesComplete
	for i := range c.Days {
		d := &c.Days[i]
		d.ClockChange = d.hasClockChange()
		d.Open = d.bars(c.Openings, zone)
		d.Frozen = d.bars(freezes, zone)
	}
	for _, w := range kickPolicy.Terms().Schedule.Windows {
		c.Windows = append(c.Windows, windowText(w))
	}
	c.Notes = notes(kickPolicy, parsed, c)
	c.Summary = summary(parsed.Schedule, c.Now)
	return c
}

// startOfDay is the first instant of a day, also where the clocks skip midnight.
func startOfDay(year int, month time.Month, day int, zone *time.Location) time.Time {
	return schedule.FromWallClock(time.Date(year, month, day, 0, 0, 0, 0, time.UTC), zone)
}

// summary says in words whether the schedule is open, and when that changes. It looks beyond the days of the calendar.
func summary(s schedule.Schedule, now time.Time) string {
	when := func(at time.Time) string {
		return fmt.Sprintf("on %s, in %s", at.In(now.Location()).Format("Monday, 2006-01-02 at 15:04"), duration.HumanDuration(at.Sub(now)))
	}
	state := "The schedule is closed now, so restarts wait."
	from := now
	switch freeze := s.DescribeFreeze(now); {
	case s.Invalid() || len(s.Windows()) == 0:
		return "" // A note says why.
	case s.Open(now):
		closing, closes := s.NextClosing(now, now.Add(schedule.Horizon))
		if !closes && closing.Before(now.Add(schedule.Horizon)) { // The search hit its iteration limit.
			return "The schedule is open now, and does not close before " + closing.In(now.Location()).Format(time.DateOnly) + "."
		}
		if !closes {
			return "The schedule is open now, and does not close within 366 days."
		}
		state = "The schedule is open now, and closes " + when(closing) + "."
		from = closing
	case freeze != "":
		state = "The schedule is " + freeze + "."
	case s.DenyPeriods().Open(now):
		state = "The schedule is frozen now by a Deny window."
	}
	switch opening := s.NextOpening(from); {
	case opening.Found:
		return state + " It opens next " + when(opening.At) + "."
	case opening.Never:
		return state + " It does not open in the next 366 days."
	default: // The search hit its iteration limit.
		return state
	}
}

func zoneOf(s schedule.Schedule) *time.Location {
	zone := time.UTC
	for i, w := range s.Windows() {
		if i > 0 && w.Zone().String() != zone.String() {
			return time.UTC
		}
		zone = w.Zone()
	}
	return zone
}

func windowText(w v1alpha1.Window) string {
	if w.Cron != "" {
		return fmt.Sprintf("%s for %s, starting at cron %q (%s)", w.Kind, w.Duration, w.Cron, cmp.Or(w.TimeZone, "UTC"))
	}
	single, errs := schedule.Parse([]v1alpha1.Window{w}, nil)
	if len(errs) > 0 {
		return fmt.Sprintf("%s from %q until %q (%s)", w.Kind, w.From, w.Until, cmp.Or(w.TimeZone, "UTC"))
	}
	return fmt.Sprintf("%s %s", w.Kind, single.Windows()[0].DescribeDates())
}

func notes(kickPolicy v1alpha1.Policy, parsed policy.Policy, c Calendar) []string {
	var notes []string
	switch {
	case parsed.Schedule.Invalid():
		notes = append(notes, "the schedule is invalid, so it never opens and restarts wait; the policy's status shows the error")
	case len(kickPolicy.Terms().Schedule.Windows) == 0:
		notes = append(notes, "the policy has no windows, so its schedule is always open")
	case len(c.Openings) == 0 && c.Complete:
		notes = append(notes, "the schedule does not open in the "+textutil.Plural(len(c.Days), "day", "days")+" shown")
	}
	if kickPolicy.Terms().Suspend {
		notes = append(notes, "the policy is suspended, so restarts wait even while the schedule is open")
	}
	if kickPolicy.Terms().DryRun {
		notes = append(notes, "the policy is in dry-run mode, so it restarts nothing")
	}
	if !c.Complete {
		notes = append(notes, "the schedule opens and closes too often to show every window")
	}
	return append(notes, parsed.Schedule.EndedWindowWarnings(c.Now)...)
}

// hasClockChange reports whether the clocks change on the day.
func (d Day) hasClockChange() bool {
	_, before := d.From.Zone()
	_, after := d.To.Add(-time.Nanosecond).Zone()
	return before != after
}

// bars clips spans to the day and converts them to wall-clock minutes.
func (d Day) bars(spans []schedule.Span, zone *time.Location) []Bar {
	var bars []Bar
	for _, span := range spans {
		from := timeutil.Latest(span.From, d.From)
		to := timeutil.Earliest(span.To, d.To)
		if !from.Before(to) {
			continue
		}
		for _, part := range splitAtClockChanges(from.In(zone), to.In(zone)) {
			bar := Bar{From: minuteOf(part.From), To: minuteOf(part.To), Span: span}
			if bar.To <= bar.From {
				bar.To = minutesPerDay // It ends at midnight.
			}
			bars = append(bars, bar)
		}
	}
	return bars
}

// splitAtClockChanges splits an interval where the clocks change, to the minute.
func splitAtClockChanges(from, to time.Time) []schedule.Span {
	var parts []schedule.Span
	start := from
	for at := from; at.Before(to); at = at.Add(time.Minute) {
		next := timeutil.Earliest(at.Add(time.Minute), to)
		_, offset := at.Zone()
		_, nextOffset := next.Zone()
		if offset != nextOffset {
			last := next.In(time.FixedZone("", offset)) // The end, in the offset before the clock change.
			parts = append(parts, schedule.Span{From: start, To: last})
			start = next
		}
	}
	if start.Before(to) {
		parts = append(parts, schedule.Span{From: start, To: to})
	}
	return parts
}

func minuteOf(at time.Time) int { return at.Hour()*60 + at.Minute() }

package schedule

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// dateRange is the time of a window that happens once. A zero From or To leaves that side open.
type dateRange Span

func (d dateRange) endedAt(at time.Time) bool { return !d.To.IsZero() && !at.Before(d.To) }

// ifAfter returns an edge if it comes after the given instant, and the zero time otherwise.
func ifAfter(edge, after time.Time) time.Time {
	if edge.After(after) {
		return edge
	}
	return time.Time{}
}

func parseDates(window v1alpha1.Window, length time.Duration, zone *time.Location, path *field.Path) (*dateRange, field.ErrorList) {
	var errs field.ErrorList
	from, err := parseDate(window.From, 0, zone)
	if err != nil {
		errs = append(errs, field.Invalid(path.Child("from"), window.From, err.Error()))
	}
	to, err := parseDate(window.Until, day, zone)
	switch {
	case err != nil:
		errs = append(errs, field.Invalid(path.Child("until"), window.Until, err.Error()))
	case to.IsZero() && length > 0:
		to = from.Add(length)
	case !to.IsZero() && !to.After(from):
		errs = append(errs, field.Invalid(path.Child("until"), window.Until,
			fmt.Sprintf("ends the window before it begins on %s; write a later date, and check the year", window.From)))
	}
	return &dateRange{From: from, To: to}, errs
}

// parseDate reads a date, with or without a time of day. A date alone stands for the given time of its day. An empty text gives the zero
// time. The year has to come first: 04/01/2027 is another day in Boston than in London.
func parseDate(text string, timeOfDay time.Duration, zone *time.Location) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	const date = "2006-1-2"
	text = strings.Join(strings.Fields(strings.ReplaceAll(strings.ToUpper(text), "/", "-")), "T")
	for _, clock := range []string{"", "T15:04", "T15:04:05", "T15:04Z07:00", "T15:04:05Z07:00"} {
		at, err := time.Parse(date+clock, text)
		switch {
		case err != nil || at.Unix() < 0: // The year 1 would read as an open side.
		case clock == "":
			return FromWallClock(at.Add(timeOfDay), zone), nil
		case strings.Contains(clock, "Z"):
			return at.In(zone), nil
		default:
			return FromWallClock(at, zone), nil
		}
	}
	return time.Time{}, errors.New(`write a date that exists as year-month-day, such as "2026-12-20", or with a time, "2026-12-20 18:00"`)
}

// DescribeDates describes a window with dates in words that leave no doubt about its last day. It is empty if the window recurs.
func (w Window) DescribeDates() string {
	if w.once == nil {
		return ""
	}
	if w.once.From.IsZero() {
		return w.describeEnd()
	}
	return "from " + strings.TrimSuffix(formatWallClock(w.once.From), " 00:00") + " " + w.describeEnd()
}

func (w Window) describeEnd() string {
	end := formatWallClock(w.once.To)
	last := w.once.To.Add(-time.Nanosecond)
	switch {
	case w.once.To.IsZero():
		return "until further notice"
	case last.Day() != w.once.To.Day():
		end = "the end of " + last.Format(time.DateOnly)
	}
	return fmt.Sprintf("until %s (%s)", end, w.zone)
}

// formatWallClock formats an instant as its clocks show it, with seconds only if there are any.
func formatWallClock(at time.Time) string { return strings.TrimSuffix(at.Format(time.DateTime), ":00") }

// DescribeFreeze describes the Deny window with dates that is active at an instant, as in "frozen until the end of 2027-01-04 (UTC)". It
// follows freezes that overlap or are adjacent, up to the last of them. It is empty if no such window is active.
func (s Schedule) DescribeFreeze(at time.Time) string {
	for _, w := range s.windows {
		if w.once == nil || w.kind != v1alpha1.WindowDeny || !w.activeAt(at) {
			continue
		}
		if !w.once.To.IsZero() {
			if next := s.DescribeFreeze(w.once.To); next != "" {
				return next
			}
		}
		return "frozen " + w.describeEnd()
	}
	return ""
}

// EndedWindowWarnings returns a warning for each window with dates that has ended. A warning starts with the path of the window and says
// what to do.
func (s Schedule) EndedWindowWarnings(at time.Time) []string {
	ended := func(w Window) bool { return w.once != nil && w.once.endedAt(at) }
	allows := slices.ContainsFunc(s.windows, func(w Window) bool { return w.kind == v1alpha1.WindowAllow && !ended(w) })
	var warnings []string
	for _, w := range s.windows {
		if !ended(w) {
			continue
		}
		name := "freeze"
		remedy := "you can remove it"
		if w.kind == v1alpha1.WindowAllow {
			name = "Allow window"
			if !allows { // Removing the last Allow window would permit restarts at any time.
				remedy = "restarts wait until you add another Allow window"
			}
		}
		warnings = append(warnings, fmt.Sprintf("spec.schedule.windows[%d]: the %s %s has ended; %s",
			w.index, name, w.DescribeDates(), remedy))
	}
	return warnings
}

// NextDate returns the next start or end of a window with dates, the zero time if there is none.
func (s Schedule) NextDate(after time.Time) time.Time {
	var next time.Time
	for _, w := range s.windows {
		if w.once != nil {
			next = timeutil.Earliest(next, timeutil.Earliest(ifAfter(w.once.From, after), ifAfter(w.once.To, after)))
		}
	}
	return next
}

// Package schedule evaluates the windows of a policy: whether they are open, and when they open next.
//
// A window begins whenever its cron expression matches on the wall clock of its time zone and lasts its duration in elapsed time, also
// across midnight and across a daylight saving change. A start that a zone skips happens when the skipped time ends; a start that a zone
// repeats happens each time. A window with dates happens once.
package schedule

import (
	"cmp"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Window is a parsed window of a policy.
type Window struct {
	kind v1alpha1.WindowKind
	zone *time.Location
	// index is the position of the window in the spec.
	index int
	// starts and duration describe a window that recurs.
	starts   cronSpec
	duration time.Duration
	// contiguous is true if the window lasts from each start until the next start of that day.
	contiguous bool
	// once is set instead for a window with dates.
	once *dateRange
}

// Kind says whether the window permits or forbids restarts.
func (w Window) Kind() v1alpha1.WindowKind { return w.kind }

// Zone is the time zone of the window.
func (w Window) Zone() *time.Location { return w.zone }

// parseWindow checks a window and parses it. Every error names its field and says what to do.
func parseWindow(window v1alpha1.Window, path *field.Path) (Window, field.ErrorList) {
	var errs field.ErrorList
	check := func(name, value string, err error) {
		if err != nil {
			errs = append(errs, field.Invalid(path.Child(name), value, err.Error()))
		}
	}
	parsed := Window{kind: window.Kind}
	hasDates := window.From != "" || window.Until != ""
	recurring := window.Cron != "" || !hasDates
	var err error
	if recurring {
		parsed.starts, err = parseCron(window.Cron)
		check("cron", window.Cron, err)
	}
	if recurring || window.Duration != "" {
		parsed.duration, err = parseDuration(window.Duration)
		check("duration", window.Duration, err)
	}
	parsed.contiguous = parsed.duration >= parsed.starts.longestGap()
	parsed.zone, err = ParseZone(window.TimeZone)
	check("timeZone", window.TimeZone, err)
	if !recurring {
		var more field.ErrorList
		parsed.once, more = parseDates(window, parsed.duration, cmp.Or(parsed.zone, time.UTC), path)
		errs = append(errs, more...)
	}
	if window.Kind != v1alpha1.WindowAllow && window.Kind != v1alpha1.WindowDeny {
		errs = append(errs, field.NotSupported(path.Child("kind"), window.Kind,
			[]v1alpha1.WindowKind{v1alpha1.WindowAllow, v1alpha1.WindowDeny}))
	}
	return parsed, errs
}

func parseDuration(text string) (time.Duration, error) {
	length, err := v1alpha1.ParseDuration(text)
	if err == nil && length == 0 {
		err = errors.New("must be positive, such as 2h")
	}
	return length, err
}

// neverFires reports whether no date matches the expression, such as the 30th of February.
func (w Window) neverFires() bool { return w.once == nil && w.starts.next(epoch).IsZero() }

// epoch is some date to look for starts from.
var epoch = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// activeAt reports whether the window is active: it began no later than at, and less than its duration before.
func (w Window) activeAt(at time.Time) bool {
	if w.once != nil {
		return !at.Before(w.once.From) && !w.once.endedAt(at)
	}
	start := w.nextStart(at.Add(-w.duration))
	return !start.IsZero() && !start.After(at)
}

// stateAt reports whether the window is active, and until when it certainly stays as it is. The zero time stands for ever.
func (w Window) stateAt(at time.Time) (active bool, until time.Time) {
	if w.once != nil {
		if w.activeAt(at) {
			return true, w.once.To
		}
		return false, ifAfter(w.once.From, at)
	}
	start := w.nextStart(at.Add(-w.duration))
	if start.IsZero() || start.After(at) {
		return false, start
	}
	if halfway := at.Add(-w.duration / 2); !start.After(halfway) { // A later start may overlap, which saves steps.
		if later := w.nextStart(halfway); !later.IsZero() && !later.After(at) {
			start = later
		}
	}
	return true, w.activeUntil(start)
}

// activeUntil returns an instant up to which the window stays active after a start. A contiguous window takes one step for its whole day.
func (w Window) activeUntil(start time.Time) time.Time {
	end := start.Add(w.duration)
	if !w.contiguous {
		return end
	}
	zone := zonePeriodAt(start, w.zone)
	wall := zone.wallClock(start)
	if !w.starts.matchesTime(wall) { // The clocks have skipped the start.
		return end
	}
	last := zone.fromWallClock(wall.Truncate(day).Add(w.starts.last()))
	return timeutil.Latest(end, timeutil.Earliest(last.Add(w.duration), zone.end))
}

// nextStart returns the first start of a recurring window after the given instant, the zero time if there is none. It goes through the
// periods between changes of the zone's offset, within which the wall clock runs evenly.
func (w Window) nextStart(after time.Time) time.Time {
	for {
		period := zonePeriodAt(after, w.zone)
		start := w.starts.next(period.wallClock(after))
		if start.IsZero() {
			return start
		}
		if period.unbounded() || period.fromWallClock(start).Before(period.end) {
			return period.fromWallClock(start)
		}
		afterChange := zonePeriodAt(period.end, w.zone).wallClock(period.end)
		skipped := start.Before(afterChange)
		if skipped || w.starts.matchesTime(afterChange) {
			return period.end
		}
		after = period.end
	}
}

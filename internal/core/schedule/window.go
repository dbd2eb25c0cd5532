// Package schedule evaluates the windows of a policy: whether they are open, and when they open next.
//
// A window begins whenever its cron expression matches on the wall clock of its time zone and lasts its duration in
// elapsed time, also across midnight and across a change of the clocks. A start that a zone skips happens when the
// skipped time ends; one that a zone repeats happens each time. A window with dates happens once.
package schedule

import (
	"cmp"
	"errors"
	"time"

	"github.com/robfig/cron/v3"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Window is a parsed window of a policy.
type Window struct {
	kind v1alpha1.WindowKind
	zone *time.Location
	// index is the position of the window in the spec.
	index int
	// starts and duration describe a window that recurs.
	starts   cron.Schedule
	duration time.Duration
	// once is set instead for a window with dates.
	once *dates
}

// Kind says whether the window permits or forbids restarts.
func (w Window) Kind() v1alpha1.WindowKind { return w.kind }

// Zone is the time zone of the window.
func (w Window) Zone() *time.Location { return w.zone }

// parseWindow checks a window and parses it. Every fault names its field and says what to do.
func parseWindow(window v1alpha1.Window, path *field.Path) (Window, field.ErrorList) {
	var faults field.ErrorList
	check := func(name, value string, err error) {
		if err != nil {
			faults = append(faults, field.Invalid(path.Child(name), value, err.Error()))
		}
	}
	parsed := Window{kind: window.Kind}
	recurs := window.Cron != "" || window.From == "" && window.Until == ""
	var err error
	if recurs {
		parsed.starts, err = parseCron(window.Cron)
		check("cron", window.Cron, err)
	}
	if recurs || window.Duration != "" {
		parsed.duration, err = parseLength(window.Duration)
		check("duration", window.Duration, err)
	}
	parsed.zone, err = ParseZone(window.TimeZone)
	check("timeZone", window.TimeZone, err)
	if !recurs {
		var more field.ErrorList
		parsed.once, more = parseDates(window, parsed.duration, cmp.Or(parsed.zone, time.UTC), path)
		faults = append(faults, more...)
	}
	if window.Kind != v1alpha1.WindowAllow && window.Kind != v1alpha1.WindowDeny {
		faults = append(faults, field.NotSupported(path.Child("kind"), window.Kind,
			[]v1alpha1.WindowKind{v1alpha1.WindowAllow, v1alpha1.WindowDeny}))
	}
	return parsed, faults
}

func parseLength(text string) (time.Duration, error) {
	length, err := v1alpha1.ParseDuration(text)
	if err == nil && length == 0 {
		err = errors.New("must be positive, such as 2h")
	}
	return length, err
}

// neverFires reports whether no date matches the expression, such as the 30th of February.
func (w Window) neverFires() bool { return w.once == nil && w.starts.Next(epoch).IsZero() }

// epoch is some date to look for starts from.
var epoch = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// activeAt reports whether the window is active: it began no later than at, and less than its duration before.
func (w Window) activeAt(at time.Time) bool {
	if w.once != nil {
		return !at.Before(w.once.From) && !w.once.over(at)
	}
	start := w.nextStart(at.Add(-w.duration))
	return !start.IsZero() && !start.After(at)
}

// nextEnd returns the first end of a window after the given instant, the zero time if there is none.
func (w Window) nextEnd(after time.Time) time.Time {
	if w.once != nil {
		return ifAfter(w.once.To, after)
	}
	start := w.nextStart(after.Add(-w.duration))
	if start.IsZero() {
		return start
	}
	return start.Add(w.duration)
}

// activeUntil returns an instant up to which an active window certainly stays active. If its starts overlap, that is much
// later than nextEnd, which saves steps. It is the zero time for a window that does not end.
func (w Window) activeUntil(at time.Time) time.Time {
	if w.once != nil {
		return w.once.To
	}
	if start := w.nextStart(at.Add(-w.duration / 2)); !start.IsZero() && !start.After(at) {
		return start.Add(w.duration)
	}
	return w.nextEnd(at)
}

// nextStart returns the first start after the given instant, the zero time if there is none. It goes through the spans
// between changes of the zone's clock, within which the wall clock runs evenly.
func (w Window) nextStart(after time.Time) time.Time {
	if w.once != nil {
		return ifAfter(w.once.From, after)
	}
	for {
		now := spanAt(after, w.zone)
		start := w.starts.Next(now.wall(after))
		if start.IsZero() {
			return start
		}
		if now.endless() || now.instant(start).Before(now.end) {
			return now.instant(start)
		}
		turn := spanAt(now.end, w.zone).wall(now.end)
		skipped := start.Before(turn)
		if skipped || w.starts.Next(turn.Add(-time.Nanosecond)).Equal(turn) {
			return now.end
		}
		after = now.end
	}
}

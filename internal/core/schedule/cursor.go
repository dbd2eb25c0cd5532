package schedule

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// cursor follows a window forward in time. It evaluates the window only at its edges (starts and ends), so a window with many edges does
// not make the other windows costly.
type cursor struct {
	*Window
	initialized, active bool
	// until is how long active certainly keeps its value, the zero time for ever.
	until time.Time
}

// unchangedBefore reports whether the window stays as it is at all instants before the given one.
func (c *cursor) unchangedBefore(before time.Time) bool {
	return c.until.IsZero() || !c.until.Before(before)
}

// moveTo reports whether it had to evaluate the window.
func (c *cursor) moveTo(at time.Time) bool {
	unchanged := c.until.IsZero() || at.Before(c.until)
	if c.initialized && unchanged {
		return false
	}
	c.initialized = true
	c.active, c.until = c.stateAt(at)
	return true
}

// scheduleCursor holds the cursors of one schedule.
type scheduleCursor struct {
	hasAllowWindow bool
	cursors        []cursor
}

func (s Schedule) newCursor() scheduleCursor {
	sc := scheduleCursor{hasAllowWindow: s.hasAllowWindow, cursors: make([]cursor, len(s.windows))}
	for i := range s.windows {
		sc.cursors[i].Window = &s.windows[i]
	}
	return sc
}

// moveTo returns how many windows it had to evaluate.
func (sc scheduleCursor) moveTo(at time.Time) (evaluated int) {
	for i := range sc.cursors {
		if sc.cursors[i].moveTo(at) {
			evaluated++
		}
	}
	return evaluated
}

// state is a condition that certainly lasts until an instant, or for ever if that is the zero time.
type state struct {
	value bool
	until time.Time
	// zone belongs to the window that decides until.
	zone *time.Location
}

func (s state) endsAfter(other state) bool {
	if other.until.IsZero() {
		return false
	}
	return s.until.IsZero() || s.until.After(other.until)
}

// anyActive says whether a window of a kind is active. The result lasts as long as the longest active window, or until the first window
// begins.
func (sc scheduleCursor) anyActive(kind v1alpha1.WindowKind) (found state) {
	for i := range sc.cursors {
		c := &sc.cursors[i]
		if c.kind != kind {
			continue
		}
		own := state{c.active, c.until, c.zone}
		switch {
		case c.active && !found.value, c.active && own.endsAfter(found):
			found = own
		case !c.active && !found.value && found.endsAfter(own):
			found = own
		}
	}
	return found
}

// open says whether the schedule is open, and until when that cannot change.
func (sc scheduleCursor) open() state {
	allowed := state{value: true}
	denied := sc.anyActive(v1alpha1.WindowDeny)
	if sc.hasAllowWindow {
		allowed = sc.anyActive(v1alpha1.WindowAllow)
	}
	switch {
	case allowed.value && !denied.value:
		return state{value: true, until: timeutil.Earliest(allowed.until, denied.until)}
	case allowed.value, denied.value && denied.endsAfter(allowed):
		return state{until: denied.until, zone: denied.zone}
	default:
		return allowed
	}
}

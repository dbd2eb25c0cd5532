package schedule

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// cursor follows a window forward in time. It evaluates the window only at its edges, so a busy window makes no other window costly.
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
	if c.initialized && (c.until.IsZero() || at.Before(c.until)) {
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
	t := scheduleCursor{hasAllowWindow: s.hasAllowWindow, cursors: make([]cursor, len(s.windows))}
	for i := range s.windows {
		t.cursors[i].Window = &s.windows[i]
	}
	return t
}

// moveTo returns how many windows it had to evaluate.
func (t scheduleCursor) moveTo(at time.Time) (evaluated int) {
	for i := range t.cursors {
		if t.cursors[i].moveTo(at) {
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
	return !other.until.IsZero() && (s.until.IsZero() || s.until.After(other.until))
}

// anyActive says whether a window of a kind is active. That lasts as long as the longest of them, or until the first begins.
func (t scheduleCursor) anyActive(kind v1alpha1.WindowKind) (found state) {
	for i := range t.cursors {
		c := &t.cursors[i]
		if c.kind != kind {
			continue
		}
		own := state{c.active, c.until, c.zone}
		if c.active && (!found.value || own.endsAfter(found)) || !c.active && !found.value && found.endsAfter(own) {
			found = own
		}
	}
	return found
}

// open says whether the schedule is open, and until when that cannot change.
func (t scheduleCursor) open() state {
	allowed := state{value: true}
	denied := t.anyActive(v1alpha1.WindowDeny)
	if t.hasAllowWindow {
		allowed = t.anyActive(v1alpha1.WindowAllow)
	}
	switch {
	case allowed.value && !denied.value:
		return state{value: true, until: timeutil.Earliest(allowed.until, denied.until)}
	case allowed.value || denied.value && denied.endsAfter(allowed):
		return state{until: denied.until, zone: denied.zone}
	default:
		return allowed
	}
}

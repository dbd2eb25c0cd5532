package schedule

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/instant"
)

// cursor follows a window forward in time. It evaluates the window only at its edges, so a busy window makes no other window costly.
type cursor struct {
	*Window
	placed, active bool
	// until is how long active certainly keeps its value, the zero time for ever.
	until time.Time
}

// keeps reports whether the window stays as it is at all instants before the given one.
func (c *cursor) keeps(before time.Time) bool { return c.until.IsZero() || !c.until.Before(before) }

// moveTo reports whether it had to evaluate the window.
func (c *cursor) moveTo(at time.Time) bool {
	if c.placed && (c.until.IsZero() || at.Before(c.until)) {
		return false
	}
	c.placed = true
	c.active, c.until = c.stateAt(at)
	return true
}

// track holds the cursors of one schedule.
type track struct {
	allowing bool
	cursors  []cursor
}

func (s Schedule) track() track {
	t := track{allowing: s.allowing, cursors: make([]cursor, len(s.windows))}
	for i := range s.windows {
		t.cursors[i].Window = &s.windows[i]
	}
	return t
}

// moveTo returns how many windows it had to evaluate.
func (t track) moveTo(at time.Time) (evaluated int) {
	for i := range t.cursors {
		if t.cursors[i].moveTo(at) {
			evaluated++
		}
	}
	return evaluated
}

// state is a condition that certainly lasts until an instant, or for ever if that is the zero time.
type state struct {
	holds bool
	until time.Time
	// zone belongs to the window that decides until.
	zone *time.Location
}

func (s state) outlasts(other state) bool {
	return !other.until.IsZero() && (s.until.IsZero() || s.until.After(other.until))
}

// anyActive says whether a window of a kind is active. That lasts as long as the longest of them, or until the first begins.
func (t track) anyActive(kind v1alpha1.WindowKind) (found state) {
	for i := range t.cursors {
		c := &t.cursors[i]
		if c.kind != kind {
			continue
		}
		own := state{c.active, c.until, c.zone}
		if c.active && (!found.holds || own.outlasts(found)) || !c.active && !found.holds && found.outlasts(own) {
			found = own
		}
	}
	return found
}

// open says whether the schedule is open, and until when that cannot change.
func (t track) open() state {
	allowed, denied := state{holds: true}, t.anyActive(v1alpha1.WindowDeny)
	if t.allowing {
		allowed = t.anyActive(v1alpha1.WindowAllow)
	}
	switch {
	case allowed.holds && !denied.holds:
		return state{holds: true, until: instant.Earliest(allowed.until, denied.until)}
	case allowed.holds || denied.holds && denied.outlasts(allowed):
		return state{until: denied.until, zone: denied.zone}
	default:
		return allowed
	}
}

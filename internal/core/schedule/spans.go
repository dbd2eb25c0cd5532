package schedule

import (
	"math"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/instant"
)

// Span is the half-open interval [From, To).
type Span struct {
	From, To time.Time
}

// NextClosing finds when an open schedule closes. It returns false if the schedule stays open until end.
func (s Schedule) NextClosing(now, end time.Time) (time.Time, bool) {
	return s.closing(now, end, math.MaxInt)
}

// closing is NextClosing with a bound on the number of window edges it checks.
func (s Schedule) closing(now, end time.Time, turns int) (time.Time, bool) {
	at := now
	for range turns {
		next := s.nextTurn(at)
		if next.IsZero() || !next.Before(end) {
			return end, false
		}
		if !s.Open(next) {
			return next, true
		}
		at = next
	}
	return end, false
}

// maxTurns bounds the search for the end of an opening.
const maxTurns = 2000

// Upcoming lists up to most openings that begin after an instant. If the search finds no end of an opening, that opening has
// a zero To and ends the list.
func (s Schedule) Upcoming(after time.Time, most int) []Span {
	var spans []Span
	at := after
	if s.Open(at) {
		closing, closes := s.closing(at, at.Add(Horizon), maxTurns)
		if !closes {
			return nil
		}
		at = closing
	}
	for len(spans) < most {
		opening := s.NextOpening(at)
		if !opening.Found {
			break
		}
		span := Span{From: opening.At}
		closing, closes := s.closing(opening.At, opening.At.Add(Horizon), maxTurns)
		if !closes {
			return append(spans, span)
		}
		span.To = closing.In(opening.At.Location())
		spans, at = append(spans, span), closing
	}
	return spans
}

// nextTurn returns the first instant after the given one at which an open schedule may close: the next start of a Deny
// window, and the next end of an Allow window.
func (s Schedule) nextTurn(after time.Time) time.Time {
	var next time.Time
	for _, w := range s.windows {
		edge := w.nextEnd(after)
		if w.kind == v1alpha1.WindowDeny {
			edge = w.nextStart(after)
		}
		next = instant.Earliest(next, edge)
	}
	return next
}

// maxSpans bounds how many spans of one schedule are listed.
const maxSpans = 5000

// Openings lists when the schedule is open between two instants, and reports whether the list is complete. A schedule that
// opens every minute has too many openings to list.
func (s Schedule) Openings(from, to time.Time) (spans []Span, all bool) {
	at := from
	for range maxSpans {
		opening := s.NextOpening(at)
		if opening.Never || !opening.At.Before(to) {
			return spans, true
		}
		at = opening.At
		if !opening.Found {
			continue
		}
		closing, _ := s.NextClosing(at, to)
		spans = append(spans, Span{From: at, To: closing})
		if !closing.Before(to) {
			return spans, true
		}
		at = closing
	}
	return spans, false
}

// Denied returns a schedule that is open exactly while a Deny window of this one is active.
func (s Schedule) Denied() Schedule {
	denied := Schedule{allowing: true}
	for _, w := range s.windows {
		if w.kind == v1alpha1.WindowDeny {
			w.kind = v1alpha1.WindowAllow
			denied.windows = append(denied.windows, w)
		}
	}
	return denied
}

// Windows of the schedule that parsed.
func (s Schedule) Windows() []Window { return s.windows }

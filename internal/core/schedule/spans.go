package schedule

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Span is the half-open interval [From, To).
type Span struct {
	From, To time.Time
}

// NextClosing finds when an open schedule closes before the end. If it finds no closing, it returns false and the instant until which the
// schedule is known to be open. That is the end, unless the search has used up its budget.
func (s Schedule) NextClosing(now, end time.Time) (time.Time, bool) {
	walk := newSearch([]Schedule{s}, now, searchBudget)
	result := walk.find(false, end)
	if result == notFound {
		return end, false
	}
	return walk.at, result == found
}

// Upcoming lists up to limit openings that begin after an instant. If the search finds no end of an opening, that opening has a zero To
// and ends the list.
func (s Schedule) Upcoming(after time.Time, limit int) []Span {
	var spans []Span
	at := after
	if s.Open(at) {
		closing, closes := s.NextClosing(at, at.Add(Horizon))
		if !closes {
			return nil
		}
		at = closing
	}
	for len(spans) < limit {
		opening := s.NextOpening(at)
		if !opening.Found {
			break
		}
		span := Span{From: opening.At}
		closing, closes := s.NextClosing(opening.At, opening.At.Add(Horizon))
		if !closes {
			return append(spans, span)
		}
		span.To = closing.In(opening.At.Location())
		spans = append(spans, span)
		at = closing
	}
	return spans
}

const (
	// maxSpans bounds how many spans of one schedule are listed.
	maxSpans = 5000
	// listingBudget bounds all searches of one list together.
	listingBudget = 32 * searchBudget
)

// Openings lists when the schedule is open between two instants, and reports whether the list is complete. A schedule that
// opens every minute has too many openings to list.
func (s Schedule) Openings(from, to time.Time) (spans []Span, all bool) {
	return newSearch([]Schedule{s}, from, listingBudget).openings(to)
}

func (s *search) openings(end time.Time) (spans []Span, all bool) {
	for range maxSpans {
		if result := s.find(true, end); result != found {
			return spans, result == notFound
		}
		from := s.at
		result := s.find(false, end)
		if result == notFound {
			return append(spans, Span{From: from, To: end}), true
		}
		spans = append(spans, Span{From: from, To: s.at})
		if result == budgetExhausted {
			break
		}
	}
	return spans, false
}

// DenyPeriods returns a schedule that is open exactly while a Deny window of this one is active.
func (s Schedule) DenyPeriods() Schedule {
	denied := Schedule{hasAllowWindow: true}
	for _, w := range s.windows {
		if w.kind == v1alpha1.WindowDeny {
			w.kind = v1alpha1.WindowAllow
			denied.windows = append(denied.windows, w)
		}
	}
	return denied
}

// NeverClosingWindows returns the indexes of the windows that do not close within the horizon, because they start again before they end.
func (s Schedule) NeverClosingWindows(from time.Time) (indexes []int) {
	for _, w := range s.windows {
		w.kind = v1alpha1.WindowAllow
		alone := Schedule{hasAllowWindow: true, windows: []Window{w}}
		if w.once == nil && newSearch([]Schedule{alone}, from, searchBudget).find(false, from.Add(Horizon)) == notFound {
			indexes = append(indexes, w.index)
		}
	}
	return indexes
}

// Windows of the schedule that parsed.
func (s Schedule) Windows() []Window { return s.windows }

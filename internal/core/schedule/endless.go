package schedule

import "time"

// checkedStarts is how many starts of a window in a row are compared with their ends.
const checkedStarts = 500

// Endless returns the indexes of the windows that never close, because they start again before they end. It samples each of
// the next 366 days and checks the first checkedStarts starts, so it may miss a rare gap of less than a day.
func (s Schedule) Endless(from time.Time) []int {
	var endless []int
	for i, w := range s.windows {
		if w.once == nil && w.endless(from) {
			endless = append(endless, i)
		}
	}
	return endless
}

func (w Window) endless(from time.Time) bool {
	for at := from; at.Before(from.Add(Horizon)); at = at.AddDate(0, 0, 1) {
		if !w.activeAt(at) {
			return false
		}
	}
	start := w.nextStart(from)
	for range checkedStarts {
		next := w.nextStart(start)
		if next.IsZero() || next.After(start.Add(w.duration)) {
			return false
		}
		start = next
	}
	return true
}

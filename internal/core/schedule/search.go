package schedule

import "time"

const (
	day = 24 * time.Hour
	// effort bounds how many windows one search evaluates. A longer search resumes when the time it reached has come.
	effort = 64000
	// busy is the number of steps above which the search remembers a closed day.
	busy = 10
)

// NextCommonOpening finds the first instant from now on at which all the schedules are open.
func NextCommonOpening(schedules []Schedule, now time.Time) Opening {
	s := search{schedules: schedules, at: now, left: effort, closedDays: map[string]bool{}}
	for _, schedule := range schedules {
		if schedule.closed {
			return Opening{Never: true}
		}
		s.windows = append(s.windows, schedule.windows...)
	}
	for from := now; from.Before(now.Add(Horizon)); from = from.Add(day) {
		if found := s.during(from); found != nil {
			return *found
		}
	}
	return Opening{Never: true}
}

// search walks from one window edge to the next. Windows may have an edge every minute of the year, so the search skips days
// that have the same pattern as a day without an opening.
type search struct {
	schedules []Schedule
	windows   []Window
	// at is how far the search has come without an opening.
	at time.Time
	// left is the remaining effort.
	left       int
	closedDays map[string]bool
}

// during searches a day, and returns nil if there is no opening in it.
func (s *search) during(from time.Time) *Opening {
	to := from.Add(day)
	if len(s.closedDays) > 0 && s.at.Before(to) && s.closedDays[dayPattern(s.windows, from)] {
		s.at = to.Add(-time.Nanosecond)
		return nil
	}
	steps := 0
	for ; s.at.Before(to); steps++ {
		next, open := s.nextEdge()
		switch s.left -= len(s.windows); {
		case open:
			return &Opening{At: s.at, Found: true}
		case next.IsZero():
			return &Opening{Never: true}
		case s.left < 0:
			return &Opening{At: next}
		}
		s.at = next
	}
	if steps > busy {
		s.closedDays[dayPattern(s.windows, from)] = true
	}
	return nil
}

// nextEdge reports whether all schedules are open. If not, it returns the next instant at which they may be, zero for never.
func (s *search) nextEdge() (next time.Time, open bool) {
	open = true
	for _, schedule := range s.schedules {
		if schedule.Open(s.at) {
			continue
		}
		edge := schedule.nextEdge(s.at)
		if edge.IsZero() {
			return edge, false
		}
		if open = false; edge.After(next) {
			next = edge
		}
	}
	return next, open
}

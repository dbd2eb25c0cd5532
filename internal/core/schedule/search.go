package schedule

import (
	"time"

	"github.com/kick-dev/kick/internal/core/instant"
)

const (
	day = 24 * time.Hour
	// effort bounds how many windows one search evaluates. A longer search resumes when the time it reached has come.
	effort = 64000
	// glance is how many windows without an edge cost a step as much as one evaluation.
	glance = 8
	// busy is the number of steps above which the search remembers a day in which it found nothing.
	busy = 10
)

// NextCommonOpening finds the first instant from now on at which all the schedules are open.
func NextCommonOpening(schedules []Schedule, now time.Time) Opening {
	s := newSearch(schedules, now, effort)
	switch s.find(true, now.Add(Horizon)) {
	case found:
		return Opening{At: s.at, Found: true}
	case exhausted:
		return Opening{At: s.at}
	default:
		return Opening{Never: true}
	}
}

// search walks from one window edge to the next. Windows may have an edge every minute of the year, so the search skips days
// that have the same pattern as a day in which it found nothing.
type search struct {
	schedules []Schedule
	tracks    []track
	windows   int
	// invalid is true if some schedule is closed for good.
	invalid bool
	// at is how far the search has come.
	at time.Time
	// left is the remaining effort.
	left int
}

// outcome says how a search has ended.
type outcome int

const (
	absent outcome = iota
	found
	exhausted
)

func newSearch(schedules []Schedule, from time.Time, allowance int) *search {
	s := &search{schedules: schedules, at: from, left: allowance}
	for _, schedule := range schedules {
		s.tracks = append(s.tracks, schedule.track())
		s.windows += len(schedule.windows)
		s.invalid = s.invalid || schedule.closed
	}
	return s
}

// find goes on to the first instant before the end at which all schedules are open, or at which they are not.
func (s *search) find(open bool, end time.Time) outcome {
	fruitless := days{schedules: s.schedules}
	for from := s.at; s.at.Before(end); from = from.Add(day) {
		to := instant.Earliest(from.Add(day), end)
		if s.at.Before(to) && fruitless.hasLike(from) {
			s.at = to.Add(-time.Nanosecond) // The next step finds the window that decides, and so its zone.
		}
		steps := 0
		for ; s.at.Before(to); steps++ {
			switch present := s.step(); {
			case present.holds == open:
				return found
			case present.until.IsZero() || !present.until.Before(end):
				return absent
			default:
				s.at = present.until
			}
			if s.left < 0 {
				return exhausted
			}
		}
		if steps > busy {
			fruitless.add(from)
		}
	}
	return absent
}

// step says whether all schedules are open, and until when that cannot change.
func (s *search) step() state {
	if s.invalid {
		return state{}
	}
	all, evaluated := state{holds: true}, 0
	for _, t := range s.tracks {
		evaluated += t.moveTo(s.at)
		switch one := t.open(); {
		case one.holds && all.holds:
			all.until = instant.Earliest(all.until, one.until)
		case !one.holds && (all.holds || one.outlasts(all)):
			all = one
		}
	}
	s.left -= max(evaluated, s.windows/glance, 1)
	if !all.holds && !all.until.IsZero() {
		all.until = all.until.In(all.zone)
	}
	return all
}

package schedule

import (
	"time"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

const (
	day = 24 * time.Hour
	// searchBudget bounds how many windows one search evaluates. A longer search resumes when the time it reached has come.
	searchBudget = 64000
	// idleWindowsPerEvaluation is how many windows without an edge count as one evaluation in the budget of a step.
	idleWindowsPerEvaluation = 8
	// busyDaySteps is the number of steps above which the search remembers a day in which it found nothing.
	busyDaySteps = 10
)

// NextCommonOpening finds the first instant from now on at which all the schedules are open.
func NextCommonOpening(schedules []Schedule, now time.Time) Opening {
	s := newSearch(schedules, now, searchBudget)
	switch s.find(true, now.Add(Horizon)) {
	case found:
		return Opening{At: s.at, Found: true}
	case budgetExhausted:
		return Opening{At: s.at}
	default:
		return Opening{Never: true}
	}
}

// search walks from one window edge to the next. Windows may have an edge every minute of the year, so the search skips days
// that have the same pattern as a day in which it found nothing.
type search struct {
	schedules []Schedule
	cursors   []scheduleCursor
	windows   int
	// invalid is true if some schedule did not parse, and so is always closed.
	invalid bool
	// at is how far the search has come.
	at time.Time
	// remaining is what is left of the budget.
	remaining int
}

// outcome says how a search has ended.
type outcome int

const (
	notFound outcome = iota
	found
	budgetExhausted
)

func newSearch(schedules []Schedule, from time.Time, budget int) *search {
	s := &search{schedules: schedules, at: from, remaining: budget}
	for _, schedule := range schedules {
		s.cursors = append(s.cursors, schedule.newCursor())
		s.windows += len(schedule.windows)
		s.invalid = s.invalid || schedule.invalid
	}
	return s
}

// find goes on to the first instant before the end at which all schedules are open, or at which they are not.
func (s *search) find(open bool, end time.Time) outcome {
	searchedDays := dayPatterns{schedules: s.schedules}
	for from := s.at; s.at.Before(end); from = from.Add(day) {
		to := timeutil.Earliest(from.Add(day), end)
		if s.at.Before(to) && searchedDays.contains(from) {
			s.at = to.Add(-time.Nanosecond) // The next step finds the window that decides, and so its zone.
		}
		steps := 0
		for ; s.at.Before(to); steps++ {
			switch current := s.step(); {
			case current.value == open:
				return found
			case current.until.IsZero() || !current.until.Before(end):
				return notFound
			default:
				s.at = current.until
			}
			if s.remaining < 0 {
				return budgetExhausted
			}
		}
		if steps > busyDaySteps {
			searchedDays.add(from)
		}
	}
	return notFound
}

// step says whether all schedules are open, and until when that cannot change.
func (s *search) step() state {
	if s.invalid {
		return state{}
	}
	all := state{value: true}
	evaluated := 0
	for _, sc := range s.cursors {
		evaluated += sc.moveTo(s.at)
		switch one := sc.open(); {
		case one.value && all.value:
			all.until = timeutil.Earliest(all.until, one.until)
		case one.value: // Another schedule is closed.
		case all.value || one.endsAfter(all):
			all = one
		}
	}
	s.remaining -= max(evaluated, s.windows/idleWindowsPerEvaluation, 1)
	if !all.value && !all.until.IsZero() {
		all.until = all.until.In(all.zone)
	}
	return all
}

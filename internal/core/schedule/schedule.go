package schedule

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Known limit: KICK updates a policy's status each time the policy's schedule opens, even if that happens every few minutes.

// Horizon is how far ahead an opening is looked for.
const Horizon = 366 * 24 * time.Hour

// Schedule is a set of windows. The zero value is always open.
type Schedule struct {
	windows []Window
	// hasAllowWindow is true if the schedule has an Allow window. The schedule is then closed by default, and otherwise open by default.
	hasAllowWindow bool
	// invalid is true for a schedule that did not parse. Such a schedule permits nothing.
	invalid bool
}

// Parse validates the windows of a policy and parses them. It returns all errors at once, and a schedule with errors is always closed. A
// window that never begins is an error too, but does not close the schedule.
func Parse(windows []v1alpha1.Window, path *field.Path) (Schedule, field.ErrorList) {
	var (
		schedule Schedule
		errs     field.ErrorList
	)
	for i, window := range windows {
		parsed, found := parseWindow(window, path.Index(i))
		parsed.index = i
		schedule.hasAllowWindow = schedule.hasAllowWindow || window.Kind == v1alpha1.WindowAllow
		switch {
		case len(found) > 0:
			schedule.invalid = true
			errs = append(errs, found...)
		case parsed.neverFires():
			errs = append(errs, field.Invalid(path.Index(i).Child("cron"), window.Cron,
				"no date ever matches; check that the day of the month exists in that month"))
		default:
			schedule.windows = append(schedule.windows, parsed)
		}
	}
	return schedule, errs
}

// Open reports whether a restart may run at the instant: some Allow window is active, where there are any, and no Deny
// window is.
func (s Schedule) Open(at time.Time) bool {
	allowed := !s.hasAllowWindow || s.active(v1alpha1.WindowAllow, at)
	return !s.invalid && allowed && !s.active(v1alpha1.WindowDeny, at)
}

// Denies reports whether a Deny window is active at the instant.
func (s Schedule) Denies(at time.Time) bool { return s.active(v1alpha1.WindowDeny, at) }

// Invalid reports whether the schedule is closed because it did not parse.
func (s Schedule) Invalid() bool { return s.invalid }

func (s Schedule) active(kind v1alpha1.WindowKind, at time.Time) bool {
	return slices.ContainsFunc(s.windows, func(w Window) bool { return w.kind == kind && w.activeAt(at) })
}

// Opening is the result of a search for the next instant at which a schedule is open.
type Opening struct {
	// At is the instant, in the time zone of the window that decides it. If Found is false it is the instant until
	// which the schedule is known to be closed.
	At    time.Time
	Found bool
	// Never is true if there is no opening within the horizon of 366 days.
	Never bool
}

// NextOpening finds the first instant from now on at which the schedule is open.
func (s Schedule) NextOpening(now time.Time) Opening { return NextCommonOpening([]Schedule{s}, now) }

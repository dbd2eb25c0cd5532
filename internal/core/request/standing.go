package request

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// standing says where the stamp of the restart on record is.
type standing int

const (
	// undecided: no restart is on record.
	undecided standing = iota
	// decided: the restart is on record, and its stamp has not been on the template.
	decided
	// preempted: a later stamp reached the template first, from a person or another replica.
	preempted
	// onTemplate: the template carries the stamp. Only the template can prove that, never the status.
	onTemplate
	// removed: the stamp was on the template and is gone.
	removed
	// replaced: the stamp was on the template, and a later stamp took its place.
	replaced
)

func standingOf(record *v1alpha1.Rollout, facts *Facts, now time.Time) standing {
	if record == nil || record.Stamp == "" {
		return undecided
	}
	ours, present := timeOf(record.Stamp), timeOf(facts.Stamp)
	later := !ours.IsZero() && present.After(ours) && !present.After(now)
	issued := record.Issued || record.Stamp == facts.Issued
	switch {
	case record.Stamp == facts.Stamp:
		return onTemplate
	case issued && later:
		return replaced
	case issued:
		return removed
	case later:
		return preempted
	default:
		return decided
	}
}

// unwritten reports whether the restart was decided and never made.
func (s standing) unwritten() bool { return s == decided || s == preempted }

// Unsettled reports whether a restart is under way, or is on record and missing from a template with the given stamp. A cache cannot
// tell what became of such a restart.
func Unsettled(status *v1alpha1.KickRequestStatus, stamp string) bool {
	s := standingOf(status.CurrentRollout, &Facts{Stamp: stamp}, time.Time{})
	return status.Phase == v1alpha1.PhaseExecuting || s != undecided && s != onTemplate
}

// timeOf returns the time that a stamp names, the zero time for any other text.
func timeOf(stamp string) time.Time {
	at, _ := time.Parse(time.RFC3339Nano, stamp)
	return at
}

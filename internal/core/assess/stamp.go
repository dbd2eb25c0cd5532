package assess

import (
	"time"

	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// StampState says where the stamp of the recorded restart is.
type StampState int

const (
	// NoStamp means that no restart is recorded.
	NoStamp StampState = iota
	// Decided means that the restart is recorded, and its stamp has not been on the template.
	Decided
	// Preempted means that a later stamp reached the template first, from a user or another replica.
	Preempted
	// OnTemplate means that the template has the stamp. Only the template can prove that, never the status.
	OnTemplate
	// Removed means that the stamp was on the template and is gone.
	Removed
	// Replaced means that the stamp was on the template, and a later stamp replaced it.
	Replaced
)

func stampStateOf(record *v1alpha1.Rollout, facts *Facts, now time.Time) StampState {
	if record == nil || record.Stamp == "" {
		return NoStamp
	}
	ours := requeststatus.ParseRFC3339(record.Stamp)
	current := requeststatus.ParseRFC3339(facts.Stamp)
	plausible := !ours.IsZero() && !current.After(now)
	later := plausible && current.After(ours)
	issued := record.Issued || record.Stamp == facts.IssuedStamp
	switch {
	case record.Stamp == facts.Stamp:
		return OnTemplate
	case issued && later:
		return Replaced
	case issued:
		return Removed
	case later:
		return Preempted
	default:
		return Decided
	}
}

// Unwritten reports whether the restart was decided and never made.
func (s StampState) Unwritten() bool { return s == Decided || s == Preempted }

// Gone reports whether the stamp was on the template and no longer is.
func (s StampState) Gone() bool { return s == Removed || s == Replaced }

// Written reports whether the stamp is on the template, or has been.
func (s StampState) Written() bool { return s >= OnTemplate }

// NeedsLiveRead reports whether a restart is in progress, or is recorded but missing from a template with the given stamp. A cache may be
// too old to show the state of such a restart.
func NeedsLiveRead(status *v1alpha1.KickRequestStatus, stamp string) bool {
	if requeststatus.StageOf(status).Executing() {
		return true
	}
	last := ptr.Deref(status.CurrentRollout, v1alpha1.Rollout{}).Stamp
	return last != "" && last != stamp
}

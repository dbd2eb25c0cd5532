package assess

import (
	"time"

	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// StampState says where the stamp of the restart on record is.
type StampState int

const (
	// NoStamp means that no restart is on record.
	NoStamp StampState = iota
	// Decided means that the restart is on record, and its stamp has not been on the template.
	Decided
	// Preempted means that a later stamp reached the template first, from a person or another replica.
	Preempted
	// OnTemplate means that the template has the stamp. Only the template can prove that, never the status.
	OnTemplate
	// Removed means that the stamp was on the template and is gone.
	Removed
	// Replaced means that the stamp was on the template, and a later stamp took its place.
	Replaced
)

func stampStateOf(record *v1alpha1.Rollout, facts *Facts, now time.Time) StampState {
	if record == nil || record.Stamp == "" {
		return NoStamp
	}
	ours := requeststatus.StampTime(record.Stamp)
	present := requeststatus.StampTime(facts.Stamp)
	plausible := !ours.IsZero() && !present.After(now)
	later := plausible && present.After(ours)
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

// NeedsLiveRead reports whether a restart is under way, or is on record and missing from a template with the given stamp. A cache cannot
// tell what became of such a restart.
func NeedsLiveRead(status *v1alpha1.KickRequestStatus, stamp string) bool {
	if requeststatus.StageOf(status).Executing() {
		return true
	}
	last := ptr.Deref(status.CurrentRollout, v1alpha1.Rollout{}).Stamp
	return last != "" && last != stamp
}

package canary

import (
	"bytes"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// FollowerCopy is a copy of a shared source that workloads use, in another namespace than the canary's.
type FollowerCopy struct {
	// Record is nil until KICK has read the current version of the copy.
	Record *sourcerecord.Record
	// Delivered is true if each of the workloads is known to have the current content.
	Delivered bool
}

// Troubled returns the trials in which a canary has had trouble, even if it has recovered.
func (t Trials) Troubled() Trials {
	return t.Where(func(trial v1alpha1.Trial) bool { return trial.Troubled })
}

// AnyShared reports whether one of the trials says that other namespaces rely on it.
func (t Trials) AnyShared() bool {
	return slices.ContainsFunc(t, func(trial v1alpha1.Trial) bool { return len(trial.SharedBy) > 0 })
}

// MayBlock reports whether the trials of a deleted source, whose record is tried, block the workloads of a copy now or may do so later.
func (t Trials) MayBlock(tried *sourcerecord.Record, follower FollowerCopy) bool {
	troubled := t.Troubled()
	if len(troubled) == 0 {
		return false
	}
	if follower.Record == nil {
		return true
	}
	period, had := tried.LastPeriodWith(follower.Record.Fingerprint)
	same := bytes.Equal(tried.Fingerprint, follower.Record.Fingerprint)
	recovered := !slices.ContainsFunc(troubled, func(trial v1alpha1.Trial) bool { return trial.Result != v1alpha1.TrialPassed })
	failedLater := func(version sourcerecord.PreviousVersion) bool {
		return version.Since.After(period.Since) && troubled.FailedDuring(version.Span)
	}
	switch {
	case !recovered && same, recovered && had && troubled.FailedDuring(period): // The copy has the bad content.
		return !follower.Delivered
	case recovered: // The canary has recovered with a correction, and the bad content may reach the copy first.
		return had && !same && slices.ContainsFunc(tried.Previous, failedLater)
	default:
		mayFollow := troubled.AnyShared() && follower.Record.ChangedAt.Before(tried.ChangedAt)
		return had || mayFollow
	}
}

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

// SharedDuring reports whether other namespaces rely on a trial of a change in a period.
func (t Trials) SharedDuring(period sourcerecord.Span) bool {
	return t.Where(func(trial v1alpha1.Trial) bool {
		changedAt := trial.Change.ChangedAt.Time
		return !changedAt.Before(period.Since) && changedAt.Before(period.Until)
	}).AnyShared()
}

// MayBlock reports whether the trials of a deleted source, whose record is tried, block the workloads of a copy now or may do so later.
func (t Trials) MayBlock(tried *sourcerecord.Record, follower FollowerCopy) bool {
	switch troubled := t.Troubled(); {
	case len(troubled) == 0:
		return false
	case follower.Record == nil: // The copy may have any content.
		return true
	case slices.ContainsFunc(troubled, func(trial v1alpha1.Trial) bool { return trial.Result != v1alpha1.TrialPassed }):
		return troubled.mayBlockAfterFailure(tried, follower)
	default:
		return troubled.mayBlockAfterRecovery(tried, follower)
	}
}

// mayBlockAfterFailure is for a canary that has never recovered, so that the last content of its source counts as bad.
func (t Trials) mayBlockAfterFailure(tried *sourcerecord.Record, follower FollowerCopy) bool {
	if hasBadContent := bytes.Equal(tried.Fingerprint, follower.Record.Fingerprint); hasBadContent {
		return !follower.Delivered
	}
	_, hasEarlierContent := tried.LastPeriodWith(follower.Record.Fingerprint)
	notUpdatedYet := t.AnyShared() && follower.Record.ChangedAt.Before(tried.ChangedAt)
	return hasEarlierContent || notUpdatedYet
}

// mayBlockAfterRecovery is for a canary that has passed with a correction. The bad content may reach the copy before that correction.
func (t Trials) mayBlockAfterRecovery(tried *sourcerecord.Record, follower FollowerCopy) bool {
	period, hasEarlierContent := tried.LastPeriodWith(follower.Record.Fingerprint)
	hasBadContent := hasEarlierContent && t.FailedDuring(period)
	hasCorrection := bytes.Equal(tried.Fingerprint, follower.Record.Fingerprint)
	badAndStillToCome := func(version sourcerecord.PreviousVersion) bool {
		return version.Since.After(period.Since) && t.FailedDuring(version.Span)
	}
	switch {
	case hasBadContent:
		return !follower.Delivered
	case hasCorrection, !hasEarlierContent:
		return false
	default:
		return slices.ContainsFunc(tried.Versions(), badAndStillToCome)
	}
}

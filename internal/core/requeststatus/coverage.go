package requeststatus

import (
	"maps"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Changes reads a list of changes.
func Changes(list []v1alpha1.SourceChange) freshness.Changes {
	changes := make(freshness.Changes, len(list))
	for _, change := range list {
		changes[sourceref.Source{Kind: change.Kind, Name: change.Name}] = change.ChangedAt.Time
	}
	return changes
}

// OldestCauseAt returns the time of the oldest listed cause, zero for none.
func OldestCauseAt(status *v1alpha1.KickRequestStatus) time.Time {
	if len(status.Causes) == 0 {
		return time.Time{}
	}
	return status.Causes[len(status.Causes)-1].ChangedAt.Time
}

// Coverage returns the changes that a restart covers. A nil restart covers nothing.
func Coverage(restart *v1alpha1.Rollout) (coverage freshness.Coverage) {
	if restart == nil {
		return coverage
	}
	coverage.Changes = Changes(restart.Covers)
	if restart.CoversThrough != nil {
		coverage.Through = restart.CoversThrough.Time
	}
	return coverage
}

// Uncovered returns the changes that the last restart of a request does not cover.
func Uncovered(status *v1alpha1.KickRequestStatus, changes freshness.Changes) freshness.Changes {
	return changes.Without(Coverage(status.CurrentRollout))
}

// ReopeningChanges returns the changes that open an ended request again. An old change of a source that merely came into scope does not
// repeat a failed restart.
func ReopeningChanges(status *v1alpha1.KickRequestStatus, changes freshness.Changes) freshness.Changes {
	covered := Coverage(status.CurrentRollout)
	open := changes.Without(covered)
	if StageOf(status) != Failed || status.CurrentRollout == nil {
		return open
	}
	decidedAt := ParseRFC3339(status.CurrentRollout.Stamp).Truncate(time.Second)
	maps.DeleteFunc(open, func(source sourceref.Source, at time.Time) bool {
		_, listed := covered.Changes[source]
		return !listed && source.Kind != v1alpha1.Manual && at.Before(decidedAt)
	})
	return open
}

// ManualAsChange returns a manual restart as a change. The user counts as a source that changed when the restart was requested.
func ManualAsChange(manual *v1alpha1.ManualRestart) freshness.Changes {
	if manual == nil {
		return nil
	}
	return freshness.Changes{{Kind: v1alpha1.Manual, Name: manual.RequestedBy}: manual.RequestedAt.Time}
}

// ManualRestartPending reports whether a request has a manual restart that has not begun. Removing spec.manual withdraws such a restart.
func ManualRestartPending(r *v1alpha1.KickRequest) bool {
	stage := StageOf(&r.Status)
	last := r.Status.CurrentRollout
	handled := stage.Ended() && r.Status.ObservedGeneration >= r.Generation
	switch {
	case r.Spec.Manual == nil, handled:
		return false
	case stage == RestartDenied, len(Uncovered(&r.Status, ManualAsChange(r.Spec.Manual))) > 0:
		return true
	case last == nil, last.Issued:
		return false
	default: // The gate may have closed between the decision and the write of the restart annotation.
		return last.Manual && stage.Waiting()
	}
}

// CoveringManualRestart returns the manual restart, this one or a later one, that the last restart covers. It is nil if there is none.
func CoveringManualRestart(status *v1alpha1.KickRequestStatus, manual *v1alpha1.ManualRestart) *v1alpha1.ManualRestart {
	if manual == nil || len(Uncovered(status, ManualAsChange(manual))) == 0 {
		return manual
	}
	for source, at := range Coverage(status.CurrentRollout).Changes {
		if source.Kind == v1alpha1.Manual && !at.Before(manual.RequestedAt.Time) {
			return &v1alpha1.ManualRestart{RequestedBy: source.Name, RequestedAt: metav1.NewMicroTime(at)}
		}
	}
	return nil
}

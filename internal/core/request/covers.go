package request

import (
	"maps"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
)

// Bounds of the lists in a request's status; the CRD states them too.
const (
	maxCovers = 256
	maxCauses = 16
	maxKeys   = 16
)

// Uncovered returns the changes that the last rollout of a request does not cover.
func Uncovered(status *v1alpha1.KickRequestStatus, changes freshness.Changes) freshness.Changes {
	return changes.Without(coverageOf(status.CurrentRollout))
}

// reopening returns the changes that open an ended request again. An old change of a source that merely came into scope does not
// repeat a failed restart.
func reopening(status *v1alpha1.KickRequestStatus, changes freshness.Changes) freshness.Changes {
	open := Uncovered(status, changes)
	if status.Phase != v1alpha1.PhaseFailed || status.CurrentRollout == nil {
		return open
	}
	known := coverageOf(status.CurrentRollout).Changes
	decidedAt := timeOf(status.CurrentRollout.Stamp)
	maps.DeleteFunc(open, func(source deps.Source, at time.Time) bool {
		_, listed := known[source]
		return !listed && source.Kind != v1alpha1.Manual && at.Before(decidedAt.Truncate(time.Second))
	})
	return open
}

// coverageOf reads what a rollout covers.
func coverageOf(rollout *v1alpha1.Rollout) freshness.Coverage {
	coverage := freshness.Coverage{Changes: freshness.Changes{}}
	if rollout == nil {
		return coverage
	}
	for _, change := range rollout.Covers {
		coverage.Changes[deps.Source{Kind: change.Kind, Name: change.Name}] = change.ChangedAt.Time
	}
	if rollout.CoversThrough != nil {
		coverage.Through = rollout.CoversThrough.Time
	}
	return coverage
}

// cover records the changes that a rollout covers. It lists the newest by name and sums up the rest by their latest time.
func cover(rollout *v1alpha1.Rollout, changes freshness.Changes) {
	var omitted int
	rollout.Covers, omitted = newest(changes, maxCovers)
	rollout.CoversThrough = nil
	if omitted > 0 {
		through := metav1.NewMicroTime(changes[changes.Newest()[maxCovers]])
		rollout.CoversThrough = &through
	}
}

// newest lists changes from the newest on, at most limit of them, and counts the rest.
func newest(changes freshness.Changes, limit int) (list []v1alpha1.SourceChange, omitted int) {
	sources := changes.Newest()
	if len(sources) > limit {
		omitted = len(sources) - limit
		sources = sources[:limit]
	}
	for _, source := range sources {
		list = append(list, v1alpha1.SourceChange{
			Kind:      source.Kind,
			Name:      source.Name,
			ChangedAt: metav1.NewMicroTime(changes[source]),
		})
	}
	return list, omitted
}

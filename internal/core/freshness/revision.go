package freshness

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
)

// allOfRevision reports whether all Pods are of the present revision once the rollout is complete.
func (e Evidence) allOfRevision() bool { return !e.Rollout.Partial && !e.Rollout.OnDelete }

// predates reports whether the present revision is known to be older than each of the changes, beyond the precision of the
// API server's dates: then it cannot prove that they are carried.
func (e Evidence) predates(changes Changes) bool {
	known := e.Rollout.RevisedBy
	return !known.IsZero() && len(changes.After(known.Add(time.Second))) == len(changes)
}

// hasRevised reports whether the present revision was made after the change, and its Pods after that.
func (e Evidence) hasRevised(source deps.Source, at time.Time) bool {
	if e.Revision == nil || e.remade() {
		return false
	}
	sameSecond := at.Before(e.Revision.CreatedAt.Add(time.Second))
	// A recreated workload adopts its revision, so the write of its template says nothing about the age of the Pods.
	adopted := e.Revision.CreatedAt.Before(e.CreatedAt)
	return !at.After(e.Revision.CreatedAt) || sameSecond && !adopted && at.Equal(e.Preceding[source])
}

func (e Evidence) hasNotRevised(source deps.Source, at time.Time) bool {
	return !e.hasRevised(source, at)
}

// remade reports whether the current revision is younger than one of its Pods, because it was deleted and recreated.
func (e Evidence) remade() bool {
	return e.Rollout.Complete && e.allOfRevision() && slices.ContainsFunc(e.Pods, func(pod Pod) bool {
		return !pod.leaves() && pod.CreatedAt.Before(e.Revision.CreatedAt)
	})
}

// RevisionName names the present revision, empty if the evidence does not show it. It proves nothing. The staying Pods of a complete
// rollout name their ReplicaSet, which saves looking that up.
func (e Evidence) RevisionName() string {
	if e.Revision != nil {
		return e.Revision.Name
	}
	names := map[string]bool{}
	name := e.Rollout.Revision
	for _, pod := range e.Pods {
		if !pod.leaves() && pod.ReplicaSet != "" {
			name, names[pod.ReplicaSet] = pod.ReplicaSet, true
		}
	}
	if !e.Rollout.Complete || len(names) > 1 {
		return ""
	}
	return name
}

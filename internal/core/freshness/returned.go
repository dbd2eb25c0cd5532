package freshness

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/observation"
)

func (e Evidence) anyReturned(changes Changes) bool {
	return len(e.Returned) > 0 && slices.ContainsFunc(changes.Newest(), func(source deps.Source) bool { return e.Returned[source] != nil })
}

// returned describes the content that came back after a gap, nil for a source that changed otherwise. Its date is left out if the
// template proves that all Pods are younger.
func (e Evidence) returned(source deps.Source) *observation.Return {
	back := e.Returned[source]
	if back == nil || !e.Rollout.Complete || !e.allOfRevision() {
		return back
	}
	if e.Carried.covers(source, back.ContentAt) || e.hasRevised(source, back.ContentAt) {
		return &observation.Return{Gaps: back.Gaps}
	}
	return back
}

// carriedBy reports whether a container has the content of a change, given the instant up to which it has all changes.
func (c change) carriedBy(container Container, bound time.Time) bool {
	if !c.at.After(bound) {
		return true
	}
	return c.returned != nil && !c.returned.ContentAt.After(bound) && !c.returned.Missed(bound, container.StartedAt.Add(time.Second))
}

package request

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
)

// retainFailure keeps a failed request beyond its TTL, until the Pods carry the change. Without the request, a rollback would lead
// to a second restart for the same change. Deleted sources count, since they may return unchanged.
func (m *machine) retainFailure(end time.Time) Step {
	changes := m.facts.Changes.And(coverageOf(m.status.CurrentRollout).Changes)
	if m.facts.Evidence.Rollout.Complete && !m.facts.Evidence.Rollout.Manual {
		// Judging the template is enough. Judging Pods would cost a list at every update of a workload that stays rolled back.
		switch freshness.JudgeTemplate(changes, m.facts.Evidence).Outcome {
		case freshness.NeedsRevision:
			return Step{Need: NeedRevision}
		case freshness.Fresh:
			return m.recover()
		default:
		}
	}
	if m.now.Before(end) {
		return Step{Status: m.status, RecheckAt: end}
	}
	failed := m.facts
	failed.Changes = changes
	stale, need := Warranted(failed)
	switch {
	case need != NeedNothing:
		return Step{Need: need}
	case stale || !m.facts.Evidence.Rollout.Complete:
		return Step{Status: m.status, RecheckAt: m.now.Add(m.settings.TTL)}
	default:
		return Step{Status: m.status, Delete: true}
	}
}

// recover ends a failure well: the restart completed after all, or another rollout brought the change.
func (m *machine) recover() Step {
	m.status.CompletedAt = nil
	changes := m.facts.Changes
	if m.standing != onTemplate {
		return m.finish(v1alpha1.PhaseNoLongerRequired, changes, noRestartNeeded)
	}
	return m.finish(v1alpha1.PhaseSucceeded, changes, completeAfterAll)
}

package request

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
)

// clockGlance is the longest sleep while an instant is waited for.
const clockGlance = time.Minute

// machine carries one decision from the stored status to the next.
type machine struct {
	status   v1alpha1.KickRequestStatus
	facts    Facts
	settings Settings
	now      time.Time
	// standing describes the stored status. An end may drop the restart that it speaks of.
	standing standing
	// found is the judgement of the Pods, if they are stale.
	found freshness.Finding
	// brings are the changes that a restart would bring, once one is called for.
	brings freshness.Changes
}

func (m *machine) run() Step {
	if m.facts.Evidence.Rollout.Failed && !m.facts.Evidence.RevisionRead {
		return Step{Need: NeedRevision} // It may be another template that has failed.
	}
	if m.status.Phase.Terminal() {
		open := reopening(&m.status, m.facts.Changes)
		if len(open) == 0 {
			var need Need
			if open, need = m.leftBehind(); need != NeedNothing {
				return Step{Need: need}
			}
		}
		switch {
		case m.askedInVain():
			return m.advance()
		case len(open) == 0 || !m.facts.Scope.Managed():
			return m.retain()
		}
		m.open(open)
	}
	switch {
	case m.inFlight():
		return m.watch()
	case m.withdrawn() != "":
		return m.withdraw()
	case m.status.Phase != v1alpha1.PhaseExecuting:
		return m.advance()
	case !m.facts.Live:
		return Step{Need: NeedLive} // The cache may not show the stamp yet.
	case m.standing == removed, m.standing == replaced:
		return m.resume()
	default:
		return m.advance()
	}
}

// leftBehind returns the changes that Pods lack although the request ended without a restart. Pods below a partition were expected
// to get the newer template. They stay stale if the template goes back to theirs. A rollback of KICK's own restart is respected
// instead.
func (m *machine) leftBehind() (freshness.Changes, Need) {
	ended, present := m.status.CurrentRollout, m.facts.Evidence.Rollout
	switch {
	case ended == nil || m.standing != undecided || ended.Revision == "":
		return nil, NeedNothing
	case !present.Complete || present.Revision == "" || present.Revision == ended.Revision:
		return nil, NeedNothing
	}
	verdict := freshness.JudgeTemplate(m.facts.Changes, m.facts.Evidence)
	if verdict.Outcome == freshness.Stale {
		verdict = judge(verdict.Stale, m.facts.Evidence)
	}
	return verdict.Stale, needOf(verdict)
}

// retain keeps an ended request for its TTL and then deletes it. It keeps observedGeneration current, because tools wait for that
// field.
func (m *machine) retain() Step {
	m.status.ObservedGeneration = m.facts.RequestGeneration
	for i := range m.status.Conditions {
		m.status.Conditions[i].ObservedGeneration = m.facts.RequestGeneration
	}
	if m.status.CompletedAt == nil {
		return Step{Status: m.status}
	}
	end := m.status.CompletedAt.Add(m.settings.TTL)
	switch {
	case m.status.Phase == v1alpha1.PhaseFailed && m.facts.Scope.Managed():
		return m.retainFailure(end)
	case m.now.Before(end):
		return Step{Status: m.status, RecheckAt: end}
	default:
		return Step{Status: m.status, Delete: true}
	}
}

// advance handles a request that follows no rollout of its own. Only stale Pods reach the gate.
func (m *machine) advance() Step {
	if !m.facts.Scope.Managed() {
		return m.end(v1alpha1.PhaseNoLongerRequired, v1alpha1.ReasonNotManaged, "no policy selects the workload")
	}
	if len(m.facts.Changes) == 0 && m.facts.Unobserved {
		return m.wait(v1alpha1.PhasePending, v1alpha1.ReasonProgressing, "the sources are being read")
	}
	if len(m.facts.Changes) == 0 {
		return m.end(v1alpha1.PhaseNoLongerRequired, v1alpha1.ReasonNotManaged,
			"the workload consumes no source that a policy covers")
	}
	if open := Uncovered(&m.status, m.facts.Changes); len(open) > 0 && m.status.Phase != v1alpha1.PhaseExecuting {
		m.setCauses(open)
	}
	switch rollout := m.facts.Evidence.Rollout; {
	case rollout.Complete:
		return m.settle(v1alpha1.PhaseNoLongerRequired)
	case rollout.Paused:
		return m.waitUnlessFresh(m.waitForResume)
	default:
		return m.waitForRollout()
	}
}

// since is when the request was opened.
func (m *machine) since() time.Time {
	if since := m.status.OpenSince(); !since.IsZero() {
		return since
	}
	return m.now
}

// waitForResume waits for somebody to resume a paused Deployment, which is never stamped.
func (m *machine) waitForResume() Step {
	m.status.Progress = nil
	return m.waitWith(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonPaused,
		"the Deployment is paused; the restart is decided when it is resumed")
}

// restartPods restarts the workload for stale Pods and keeps the finding.
func (m *machine) restartPods(verdict freshness.Verdict) Step {
	m.found = freshness.Finding{Asked: m.facts.Changes, Lacked: verdict.Stale}
	return m.restart(verdict)
}

// settle judges a complete rollout: stale Pods are restarted, fresh ones end the request in the given phase.
func (m *machine) settle(fresh v1alpha1.Phase) Step {
	switch verdict := judge(m.facts.Changes, m.facts.Evidence); {
	case needOf(verdict) != NeedNothing:
		return Step{Need: needOf(verdict)}
	case verdict.Outcome == freshness.Stale:
		return m.restartPods(verdict)
	case fresh == v1alpha1.PhaseNoLongerRequired:
		return m.settleFresh()
	default:
		return m.finish(fresh, m.facts.Changes, restartComplete)
	}
}

// settleFresh ends a request whose Pods have not needed a restart.
func (m *machine) settleFresh() Step {
	return m.finish(v1alpha1.PhaseNoLongerRequired, m.facts.Changes, noRestartNeeded)
}

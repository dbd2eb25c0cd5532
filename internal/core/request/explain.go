package request

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gate"
)

// Explanation is a decision with its reasons.
type Explanation struct {
	// Step is what Next decides on the same facts.
	Step Step
	// Latest is the time of the latest change of any source in scope, zero for none.
	Latest time.Time
	// Open are the changes that the last rollout of the request does not cover.
	Open freshness.Changes
	// Evidence holds the proof for each change.
	Evidence []freshness.Line
	// Older is true if a staying Pod may lack a change. Stale is true if a restart would bring that change.
	Older, Stale bool
	// Leaving are the Pods that shut down and may run without a change. Awaited is true while they are expected to be gone soon.
	Leaving []freshness.Pod
	Awaited bool
	// Gate holds the answer of each link, and Asked the input that the links saw.
	Gate  []gate.Link
	Asked gate.Input
}

// Explain decides as Next does, and says why. The facts have to be complete: live workload, revision, Pods and room, whether
// or not the decision asks for them.
func Explain(status v1alpha1.KickRequestStatus, facts Facts, settings Settings, now time.Time) Explanation {
	m := newMachine(status, facts, settings, now)
	withoutRequest := facts.RequestGeneration == 0 // Generations begin with 1.
	m.facts.Evidence.Settled = m.facts.Evidence.Settled || withoutRequest
	explained := Explanation{
		Step:   Next(status, facts, settings, now),
		Latest: m.facts.Changes.Latest(),
		Open:   Uncovered(&m.status, m.facts.Changes),
	}
	if m.inFlight() {
		m.begin()
	}
	evidence := m.facts.Evidence
	explained.Evidence = freshness.Explain(m.facts.Changes, evidence)
	explained.Leaving = freshness.Lingering(m.facts.Changes, evidence)
	explained.Awaited = m.lastToLeave(explained.Leaving) != nil
	older := freshness.Changes{}
	for _, line := range explained.Evidence {
		if line.Proof == freshness.Unproven {
			older[line.Source] = line.ChangedAt
		}
	}
	explained.Older = len(older) > 0
	if open := reopening(&m.status, m.facts.Changes); m.status.Phase.Terminal() && len(open) > 0 && m.facts.Scope.Managed() {
		m.open(open)
	}
	due := m.curable(older)
	explained.Stale = explained.Older && len(due) > 0
	if len(due) > 0 {
		m.dropWish(due)
	}
	m.brings = due
	m.noteCertificate(false)
	explained.Asked = m.gateInput()
	// Over a rollout that is stuck the template is judged, and its Pods may not have started at all.
	explained.Asked.Stale = explained.Stale ||
		!evidence.Rollout.Complete && freshness.JudgeTemplate(m.facts.Changes, evidence).Outcome == freshness.Stale
	explained.Gate = gate.Links(explained.Asked)
	return explained
}

// curable returns the changes that a restart would bring, given the changes that some Pods lack.
func (m *machine) curable(older freshness.Changes) freshness.Changes {
	evidence := m.facts.Evidence
	switch {
	case evidence.Rollout.Complete && !evidence.Rollout.Partial:
		return older
	case evidence.Rollout.Complete:
		return freshness.JudgeTemplate(older, evidence).Stale
	case m.inFlight():
		return freshness.JudgeTemplate(m.facts.Changes, evidence).Stale
	default:
		verdict, _ := m.judgeStuck()
		return verdict.Stale
	}
}

package request

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
)

// waitForRollout holds a change back while another rollout makes progress. A restart by hand does not wait: people ask for one when
// Pods hang, and nothing but time tells a Pod that hangs from one that starts.
func (m *machine) waitForRollout() Step {
	if m.facts.Evidence.Rollout.Failed {
		return m.overtakeOther()
	}
	pace := m.paceSince(m.otherSince)
	if pace.need != NeedNothing {
		return Step{Need: pace.need}
	}
	switch urged, need := m.urged(); {
	case need != NeedNothing:
		return Step{Need: need}
	case pace.stuck, urged:
		return m.overtakeOther()
	case m.facts.Evidence.Rollout.Degraded() && m.facts.Evidence.Revision != nil:
		return m.rescue(pace.again)
	default:
		return m.waitForOther(pace.again)
	}
}

// urged reports whether the present rollout leaves Pods that are older than a person's wish.
func (m *machine) urged() (bool, Need) {
	if !m.facts.Scope.Managed() || !m.asked() || m.facts.Evidence.Revision == nil {
		return false, NeedNothing
	}
	wish := freshness.Changes{manualSource(m.facts.Manual): m.facts.Manual.RequestedAt.Time}
	verdict := freshness.JudgeTemplate(wish, m.facts.Evidence)
	if verdict.Outcome == freshness.Stale {
		verdict = freshness.JudgePods(wish, m.facts.Evidence)
	}
	return verdict.Outcome == freshness.Stale, needOf(verdict)
}

// rescue does not wait for a workload whose Pods fail and lack a change. No rollout is going to replace them.
func (m *machine) rescue(again time.Time) Step {
	switch verdict, _ := m.judgeStuck(); {
	case verdict.Outcome != freshness.Fresh && !m.facts.Evidence.PodsRead:
		return Step{Need: NeedPods}
	case freshness.Failing(verdict.Stale, m.facts.Evidence.Pods):
		return m.restartPods(verdict)
	default:
		return m.waitForOther(again)
	}
}

// overtakeOther restarts over a stuck rollout if a change is newer than its template and a Pod lacks that change. The template's age
// is not enough, because a lost Pod or a moved partition makes an old rollout incomplete again.
func (m *machine) overtakeOther() Step {
	verdict, older := m.judgeStuck()
	switch verdict.Outcome {
	case freshness.NeedsPods:
		return Step{Need: NeedPods}
	case freshness.Stale:
		return m.restartPods(verdict)
	default:
		if !m.ownFailed() {
			return m.waitUnlessFresh(func() Step { return m.waitForOther(time.Time{}) })
		}
		if !older {
			return m.waitForOther(time.Time{})
		}
		// The Pods were replaced, or have waited for the change. They get one deadline to become ready.
		if deadline := m.facts.Changes.Latest().Add(m.facts.Scope.RolloutDeadline()); m.now.Before(deadline) {
			return m.waitForOther(deadline)
		}
		return m.giveUp()
	}
}

// waitUnlessFresh waits for a rollout that may never complete, unless its Pods carry all changes already.
func (m *machine) waitUnlessFresh(wait func() Step) Step {
	switch freshness.JudgePods(m.facts.Changes, m.facts.Evidence).Outcome {
	case freshness.NeedsPods:
		return Step{Need: NeedPods}
	case freshness.Fresh:
		return m.settleFresh()
	default:
		return wait()
	}
}

// judgeStuck judges a stuck rollout and reports whether its template is older than a change.
func (m *machine) judgeStuck() (verdict freshness.Verdict, older bool) {
	template := freshness.JudgeTemplate(m.facts.Changes, m.facts.Evidence)
	if template.Outcome != freshness.Stale {
		return template, false
	}
	return freshness.Judge(template.Stale, m.facts.Evidence), true
}

// ownFailed reports whether the workload controller gave up on the last restart of this request.
func (m *machine) ownFailed() bool {
	return m.standing == onTemplate && m.facts.Evidence.Rollout.Failed
}

// waitForOther waits for a rollout of somebody else, and looks again at the given time, if there is one.
func (m *machine) waitForOther(again time.Time) Step {
	step := m.waitWith(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonRolloutInProgress, m.awaited())
	step.RecheckAt = again
	return step
}

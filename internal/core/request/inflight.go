package request

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/instant"
)

// inFlight reports whether the request follows the rollout of its own stamp.
func (m *machine) inFlight() bool {
	if m.standing != onTemplate {
		return false
	}
	// With OnDelete, a foreign stamp that came and went may have taken the request out of Executing while old Pods still run.
	resumed := m.awaitsReplacement() && m.decidedSinceOpening() && len(Uncovered(&m.status, m.facts.Changes)) == 0
	return m.status.Phase == v1alpha1.PhaseExecuting || resumed
}

// awaitsReplacement reports whether the request is open and somebody else replaces the Pods. The template then proves nothing about them.
func (m *machine) awaitsReplacement() bool {
	return m.facts.Evidence.Rollout.Manual && !m.status.Phase.Terminal()
}

// watch follows the rollout in flight to its end.
func (m *machine) watch() Step {
	m.begin()
	rollout := m.facts.Evidence.Rollout
	switch {
	case rollout.Manual && rollout.Complete:
		return m.watchManual()
	case rollout.Manual:
		// Pods are being replaced. How long that takes is up to whoever does it, so there is no deadline.
		return m.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonAwaitingManualReplacement,
			"Pods are being replaced by hand: "+rollout.Message)
	case rollout.Complete:
		return m.settle(v1alpha1.PhaseSucceeded)
	case rollout.Failed:
		return m.overtake()
	case rollout.Paused:
		return m.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonPaused,
			"the restart is on the Pod template of a paused Deployment; it goes on when the Deployment is resumed")
	case m.asked():
		return m.interrupt()
	default:
		return m.rollOut()
	}
}

// interrupt restarts for a person in the middle of KICK's own rollout. While the gate is closed, the request follows that rollout.
func (m *machine) interrupt() Step {
	switch urged, need := m.urged(); {
	case !m.facts.Evidence.RevisionRead:
		return Step{Need: NeedRevision}
	case need != NeedNothing:
		return Step{Need: need}
	case !urged:
		return m.rollOut()
	}
	trial := *m
	trial.status = *m.status.DeepCopy()
	held := trial.restart(freshness.JudgeTemplate(m.facts.Changes, m.facts.Evidence))
	if held.Need != NeedNothing || held.Stamp != "" {
		*m = trial
		return held
	}
	step := m.rollOut()
	step.RecheckAt = instant.Earliest(step.RecheckAt, held.RecheckAt)
	return step
}

// begin dates the start of the rollout. That can be long after the decision: the stamp was refused or left to a successor, the
// Deployment was paused, or the strategy was OnDelete.
func (m *machine) begin() {
	current, rollout := m.status.CurrentRollout, m.facts.Evidence.Rollout
	taken := !rollout.Manual && m.lastReason() == v1alpha1.ReasonAwaitingManualReplacement
	resumed := !rollout.Paused && m.lastReason() == v1alpha1.ReasonPaused
	if !current.Issued || taken || resumed {
		current.Issued, current.StartedAt = true, metav1.NewMicroTime(m.now)
		m.status.Progress = nil
	}
}

// lastReason returns the reason in the stored status, empty for none.
func (m *machine) lastReason() string {
	if ready := meta.FindStatusCondition(m.status.Conditions, v1alpha1.ConditionReady); ready != nil {
		return ready.Reason
	}
	return ""
}

// quickRollout is how long the status hides the progress of a rollout. Most rollouts end sooner, and each step would cost a write.
const quickRollout = 30 * time.Second

// replacing is the message of a rollout during that time.
const replacing = "the Pods are being replaced"

// rollOut waits as long as the rollout makes progress. It shows the progress of a slow rollout.
func (m *machine) rollOut() Step {
	slow := m.status.CurrentRollout.StartedAt.Add(min(quickRollout, m.facts.Scope.RolloutDeadline()/2))
	if m.now.Before(slow) {
		step := m.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonRollingOut, replacing)
		step.RecheckAt = slow
		return step
	}
	pace := m.paceSince(m.ownSince)
	switch {
	case pace.need != NeedNothing:
		return Step{Need: pace.need}
	case pace.stuck:
		return m.overtake()
	}
	step := m.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonRollingOut, m.awaited())
	step.RecheckAt = pace.again
	return step
}

// watchManual follows a rollout whose Pods somebody else replaces. Pods that come later start from the present content
// anyway, so a change during the wait needs no further stamp.
func (m *machine) watchManual() Step {
	// The changes of the stamp count even if no policy covers them any more, or if this replica's ledger is behind.
	changes := m.facts.Changes.And(coverageOf(m.status.CurrentRollout).Changes)
	switch freshness.Judge(changes, m.facts.Evidence).Outcome {
	case freshness.NeedsRevision:
		return Step{Need: NeedRevision}
	case freshness.NeedsPods:
		return Step{Need: NeedPods}
	case freshness.Stale:
		return m.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonAwaitingManualReplacement,
			"stamped, waiting for manual Pod replacement: the update strategy is OnDelete")
	default:
		return m.finish(v1alpha1.PhaseSucceeded, changes, replacedByHand)
	}
}

// overtake ends a stuck rollout. A newer change may be the cure and gets a restart; without one the request fails.
func (m *machine) overtake() Step {
	verdict := freshness.JudgeTemplate(m.facts.Changes, m.facts.Evidence)
	switch verdict.Outcome {
	case freshness.NeedsRevision:
		return Step{Need: NeedRevision}
	case freshness.Stale:
		return m.restart(verdict)
	default:
		return m.giveUp()
	}
}

// giveUp fails a restart whose rollout is stuck.
func (m *machine) giveUp() Step {
	if !m.facts.Obstacle.Asked {
		return Step{Need: NeedObstacle}
	}
	if m.facts.Evidence.Rollout.Failed {
		return m.end(v1alpha1.PhaseFailed, v1alpha1.ReasonRolloutFailed, "the Deployment exceeded its progress deadline: "+m.awaited())
	}
	return m.end(v1alpha1.PhaseFailed, v1alpha1.ReasonRolloutDeadlineExceeded,
		fmt.Sprintf("the rollout has come no further for %s: %s", m.facts.Scope.RolloutDeadline(), m.awaited()))
}

package request

import (
	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
)

// ManualWaits reports whether a request holds a restart by hand that has not begun. Removing spec.manual withdraws such a restart.
func ManualWaits(r *v1alpha1.KickRequest) bool {
	manual, status := r.Spec.Manual, &r.Status
	if manual == nil || status.Phase.Terminal() && status.ObservedGeneration >= r.Generation {
		return false
	}
	if status.Phase.Waiting() && status.CurrentRollout != nil && status.CurrentRollout.Manual && !status.CurrentRollout.Issued {
		return true // The gate closed between the decision and the stamp.
	}
	open := Uncovered(status, freshness.Changes{manualSource(manual): manual.RequestedAt.Time})
	return len(open) > 0 || status.Ready().Reason == v1alpha1.ReasonRestartDenied
}

// withdrawn names the person whose waiting restart has left the spec, empty for none.
func (m *machine) withdrawn() string {
	if m.facts.Manual != nil || !m.facts.Scope.Managed() || m.status.Phase == v1alpha1.PhaseExecuting {
		return ""
	}
	for _, cause := range m.status.Causes {
		asked := freshness.Changes{deps.Source{Kind: cause.Kind, Name: cause.Name}: cause.ChangedAt.Time}
		if cause.Kind == v1alpha1.Manual && len(Uncovered(&m.status, asked)) > 0 {
			return cause.Name
		}
	}
	return ""
}

// withdraw goes on without the restart by hand. A request that had failed fails again, or KICK would repeat a restart that was
// rolled back.
func (m *machine) withdraw() Step {
	message := "the restart that " + m.withdrawn() + " asked for was withdrawn"
	if m.lastFailed() && len(Uncovered(&m.status, m.facts.Changes)) == 0 {
		return m.end(v1alpha1.PhaseFailed, v1alpha1.ReasonWithdrawn, message+", and the restart before it had failed")
	}
	step := m.advance()
	if step.Status.Phase == v1alpha1.PhaseNoLongerRequired {
		m.record(v1alpha1.PhaseNoLongerRequired, v1alpha1.ReasonWithdrawn, message)
		step.Status = m.status
	}
	return step
}

// lastFailed reports whether the restart on record has failed and not recovered.
func (m *machine) lastFailed() bool {
	history, rollout := m.status.History, m.facts.Evidence.Rollout
	if m.standing == onTemplate && rollout.Complete && !rollout.Manual {
		return false
	}
	return m.standing != undecided && !m.standing.unwritten() && len(history) > 0 &&
		history[0].Result != v1alpha1.ReasonSucceeded && (history[0].Failure != "" || m.status.CurrentRollout.Attempts >= maxAttempts)
}

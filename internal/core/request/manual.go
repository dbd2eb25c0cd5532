package request

import (
	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gate"
)

// A restart that a person asks for is a source of its own: it changed when the restart was asked for, and every container
// reads it at its start.

// manualSource is the source that stands for the person who asks.
func manualSource(manual *v1alpha1.ManualRestart) deps.Source {
	return deps.Source{Kind: v1alpha1.Manual, Name: manual.RequestedBy}
}

// addManual adds the person who asks to the sources.
func (m *machine) addManual() {
	manual := m.facts.Manual
	if manual == nil || !m.facts.Scope.Managed() {
		return
	}
	m.facts.Changes = m.facts.Changes.And(freshness.Changes{manualSource(manual): manual.RequestedAt.Time})
}

// asked reports whether a person has asked for a restart that is not made yet.
func (m *machine) asked() bool {
	manual, current := m.facts.Manual, m.status.CurrentRollout
	if manual == nil {
		return false
	}
	undone := (m.standing == removed || m.standing == replaced) && m.decidedSinceOpening()
	if (m.standing.unwritten() || undone) && current.Manual {
		return true
	}
	wish := freshness.Changes{manualSource(manual): manual.RequestedAt.Time}
	return len(wish.Without(coverageOf(current))) > 0
}

// askedInVain reports whether a person has just asked to restart a workload that no policy selects.
func (m *machine) askedInVain() bool {
	return !m.facts.Scope.Managed() && m.status.ObservedGeneration < m.facts.RequestGeneration && m.asked()
}

// dropWish forgets a person's wish once the Pods have started after it. A restart for the other stale changes must not use its
// override.
func (m *machine) dropWish(stale freshness.Changes) {
	if manual := m.facts.Manual; manual != nil && stale[manualSource(manual)].IsZero() {
		m.facts.Manual = nil
	}
}

// overrides reports whether the open wish asks to pass windows and GitOps.
func (m *machine) overrides() bool { return m.asked() && m.facts.Manual.Override }

// overridden reports whether the override counts. Without the webhook that checks the right, every editor of a request could set it.
func (m *machine) overridden() bool { return m.overrides() && !m.settings.OverrideUnchecked }

// explainUnchecked says why an override does not pass a block that it normally would.
func (m *machine) explainUnchecked(block *gate.Block, input gate.Input) {
	if block == nil || !m.overrides() || m.overridden() {
		return
	}
	input.Override = true
	if beyond := gate.Evaluate(input); beyond == nil || beyond.Reason != block.Reason {
		block.Message += "; spec.manual.override is ignored, because KICK runs without the webhook that checks the right to it"
	}
}

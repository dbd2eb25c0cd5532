package request

import (
	"maps"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// reverts returns the synced Secrets whose revert blocks the restart. A revert does not block the restart of Pods that are older than the
// newer content: these Pods may be the ones that keep writing the older content, and only their restart would stop that.
func (r restart) reverts() map[sourceref.Source]sourcerecord.Revert {
	reverts := maps.Clone(r.facts.Reverts)
	maps.DeleteFunc(reverts, func(secret sourceref.Source, revert sourcerecord.Revert) bool {
		periods := r.facts.SameContentPeriods[secret]
		if revert.ToOlderContent || len(periods) == 0 {
			return false
		}
		return freshness.ReadBefore(secret, periods[0].Since, r.facts.Pods)
	})
	return reverts
}

// endUnlessSecretAlternates ends a request whose Pods are fresh. While a synced Secret alternates, the Pods are fresh only half of the
// time. The request then stays open, so that its warning lasts, and records the content that the Pods have.
func (d decision) endUnlessSecretAlternates() Step {
	for _, secret := range slices.SortedFunc(maps.Keys(d.facts.Reverts), sourceref.Source.Compare) {
		revert := d.facts.Reverts[secret]
		block := gate.RevertBlock(secret, revert)
		if d.Completion.Restarted() || !revert.Flapping || !d.now.Before(block.RecheckAt) {
			continue
		}
		step := restartOf(d).waitAtGate(block, gate.Input{})
		if final := d.finalRestart(v1alpha1.PhaseNoLongerRequired, v1alpha1.ReasonAlreadyFresh); !coversSameChanges(d.Restart, final) {
			step.Status.CurrentRollout = final
		}
		return step
	}
	return d.endUpToDate()
}

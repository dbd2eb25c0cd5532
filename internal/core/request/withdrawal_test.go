package request_test

import (
	"testing"

	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestAWithdrawalLeavesOnlyTheRestartsThatWereDueAnyway(t *testing.T) {
	for name, tc := range map[string]struct {
		before func(*fixture)
		want   string
	}{
		"fresh Pods":       {func(w *fixture) { w.startPods(61) }, "NoLongerRequired/Withdrawn"},
		"no sources":       {func(w *fixture) { w.facts.Changes = nil }, "NoLongerRequired/Withdrawn"},
		"a changed source": {func(*fixture) {}, "Executing/Stamping"},
		"a completed restart": {func(w *fixture) {
			w.restartSlowly()
			w.complete()
			w.decide()
		}, "NoLongerRequired/Withdrawn"},
		"a restart that was rolled back": {func(w *fixture) {
			w.restartSlowly()
			w.undo()
			w.decide()
			w.facts.Rollout = rollout.State{Complete: true}
		}, "Failed/Withdrawn"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			tc.before(w)
			w.manageBy(frozen())
			w.advance(60)
			w.requestManualRestart("alice", false)
			w.decide()
			w.expectLast("WaitingForGate/OutsideSchedule")
			w.facts.Manual = nil
			w.manage(false)
			w.decide()
			w.expectLast(tc.want)
		})
	}
}

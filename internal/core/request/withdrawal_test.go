package request_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestAWithdrawalLeavesOnlyTheRestartsThatWereDueAnyway(t *testing.T) {
	for name, tc := range map[string]struct {
		before func(*fixture)
		want   string
	}{
		"fresh Pods":       {func(f *fixture) { f.startPods(61) }, "NoLongerRequired/Withdrawn"},
		"no sources":       {func(f *fixture) { f.facts.Changes = nil }, "NoLongerRequired/Withdrawn"},
		"a changed source": {func(*fixture) {}, "Executing/Stamping"},
		"a completed restart": {func(f *fixture) {
			f.restartSlowly()
			f.complete()
			f.decide()
		}, "NoLongerRequired/Withdrawn"},
		"a restart that was rolled back": {func(f *fixture) {
			f.restartSlowly()
			f.undo()
			f.decide()
			f.facts.Rollout = rollout.State{Complete: true}
		}, "Failed/Withdrawn"},
		"a rollback, and then a deploy": {func(f *fixture) {
			f.restartSlowly()
			f.undo()
			f.decide()
			f.revision = rollout.Revision{Name: "web-3", CreatedAt: f.now.Truncate(time.Second)}
			f.complete()
		}, "NoLongerRequired/Withdrawn"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			tc.before(f)
			f.manageBy(frozen())
			f.advance(60)
			f.requestManualRestart("alice", false)
			f.decide()
			f.expectLast("WaitingForGate/OutsideSchedule")
			f.facts.Manual = nil
			f.manage(false)
			f.decide()
			f.expectLast(tc.want)
		})
	}
}

func TestAChangeWaitsForTheQuietPeriodIfItsManualRestartIsWithdrawnBeforeTheWrite(t *testing.T) {
	f := newFixture(t)
	f.manage(false, withQuietPeriod())
	f.requestManualRestart("alice", false)
	f.decide()
	f.facts.Manual = nil
	f.decide()
	f.advance(5)
	f.decide()
	f.expect("Executing/Stamping", "WaitingForGate/QuietPeriod", "Executing/Stamping")
}

package request_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// restartWithKubectl is what kubectl rollout restart does, with a local time in whole seconds.
func (f *fixture) restartWithKubectl() {
	f.facts.Stamp = f.now.In(time.FixedZone("", 2*60*60)).Format(time.RFC3339)
	f.facts.Rollout = rollout.State{Message: "rolling"}
	f.revision = rollout.Revision{Name: "by-kubectl", CreatedAt: f.now.Truncate(time.Second)}
}

// reconcileUntilDone decides repeatedly, and completes each resulting restart.
func (f *fixture) reconcileUntilDone() {
	f.t.Helper()
	for range 20 {
		if step := f.decide(); step.Stamp != "" {
			f.issue(step.Stamp)
			f.advance(5)
			f.complete()
		}
		f.advance(5)
	}
}

// While KICK is down, the webhook does not stop kubectl rollout restart. When KICK is back, that restart counts as a restart.
func TestAKubectlRestartWhileKICKWasDownCounts(t *testing.T) {
	for name, tc := range map[string]struct {
		before func(*fixture)
		stamps int
	}{
		"for a change that KICK had not seen": {func(*fixture) {}, 0},
		"for a change that the gate blocked": {func(f *fixture) {
			f.manage(true)
			f.decide()
			f.manage(false)
		}, 0},
		"over a restart that KICK had decided and not made": {func(f *fixture) { f.decide() }, 0},
		"over a restart that KICK had begun":                {(*fixture).kick, 1},
		"after a restart that KICK had ended":               {(*fixture).reconcileUntilDone, 1},
	} {
		t.Run(name, func(t *testing.T) {
			for when, back := range map[string]func(*fixture){
				"after its rollout": func(f *fixture) { f.complete() },
				"in its rollout": func(f *fixture) {
					f.decide()
					f.advance(5)
					f.complete()
				},
				"after its rollout and another change": func(f *fixture) {
					f.complete()
					f.advance(5)
					f.facts.Changes = freshness.Changes{db: f.now}
				},
			} {
				f := newFixture(t)
				tc.before(f)
				f.advance(60)
				f.restartWithKubectl()
				f.advance(5)
				back(f)
				f.reconcileUntilDone()
				want := tc.stamps
				if f.facts.Changes[db].After(at(60)) {
					want++
				}
				if len(f.stamps) != want || !f.status.Phase.Terminal() {
					t.Errorf("back %s, KICK has made %d restarts in all, want %d: %q", when, len(f.stamps), want, f.steps)
				}
			}
		})
	}
}

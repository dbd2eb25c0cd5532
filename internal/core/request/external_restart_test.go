package request_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// restartWithKubectl is what kubectl rollout restart does, with a local time in whole seconds.
func (w *fixture) restartWithKubectl() {
	w.facts.Stamp = w.now.In(time.FixedZone("", 2*60*60)).Format(time.RFC3339)
	w.facts.Rollout = rollout.State{Message: "rolling"}
	w.revision = rollout.Revision{Name: "by-hand", CreatedAt: w.now.Truncate(time.Second)}
}

// reconcileUntilDone decides again and again, and lets each restart that comes of it complete.
func (w *fixture) reconcileUntilDone() {
	w.t.Helper()
	for range 20 {
		if step := w.decide(); step.Stamp != "" {
			w.issue(step.Stamp)
			w.advance(5)
			w.complete()
		}
		w.advance(5)
	}
}

// While KICK is down nobody keeps people from restarting what it manages. Once it is back it takes that for the restart that it was.
func TestAKubectlRestartWhileKICKWasDownCounts(t *testing.T) {
	for name, tc := range map[string]struct {
		before func(*fixture)
		stamps int
	}{
		"for a change that KICK had not seen": {func(*fixture) {}, 0},
		"for a change that KICK held back": {func(w *fixture) {
			w.manage(true)
			w.decide()
			w.manage(false)
		}, 0},
		"over a restart that KICK had decided and not made": {func(w *fixture) { w.decide() }, 0},
		"over a restart that KICK had begun":                {(*fixture).kick, 1},
		"after a restart that KICK had ended":               {(*fixture).reconcileUntilDone, 1},
	} {
		t.Run(name, func(t *testing.T) {
			for when, back := range map[string]func(*fixture){
				"after its rollout": func(w *fixture) { w.complete() },
				"in its rollout": func(w *fixture) {
					w.decide()
					w.advance(5)
					w.complete()
				},
				"after its rollout and another change": func(w *fixture) {
					w.complete()
					w.advance(5)
					w.facts.Changes = freshness.Changes{db: w.now}
				},
			} {
				w := newFixture(t)
				tc.before(w)
				w.advance(60)
				w.restartWithKubectl()
				w.advance(5)
				back(w)
				w.reconcileUntilDone()
				want := tc.stamps
				if w.facts.Changes[db].After(at(60)) {
					want++
				}
				if len(w.stamps) != want || !w.status.Phase.Terminal() {
					t.Errorf("back %s, KICK has made %d restarts in all, want %d: %q", when, len(w.stamps), want, w.steps)
				}
			}
		})
	}
}

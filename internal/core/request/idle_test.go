package request_test

import (
	"testing"

	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestAWorkloadIsIdleIfItsRequestHasEndedAndNoChangeIsNew(t *testing.T) {
	restart := func(w *fixture) { w.kick(); w.complete(); w.decide() }
	findFresh := func(w *fixture) { w.startPods(61); w.facts.Checked.Changes = w.decide().Checked }
	for name, tc := range map[string]struct {
		story func(*fixture)
		want  bool
	}{
		"the request is new":                        {func(*fixture) {}, false},
		"its restart runs":                          {(*fixture).kick, false},
		"its restart has succeeded":                 {restart, true},
		"a change follows the restart":              {func(w *fixture) { restart(w); w.facts.Changes = freshness.Changes{db: at(90)} }, false},
		"its restart has failed":                    {func(w *fixture) { w.kick(); w.facts.Rollout = rollout.State{Failed: true}; w.decide() }, false},
		"the Pods were fresh":                       {findFresh, true},
		"the Pods were fresh for an earlier leader": {func(w *fixture) { findFresh(w); w.facts.Checked.Changes = nil }, false},
		"the Pods were fresh above a partition":     {func(w *fixture) { w.facts.Rollout.Partitioned = true; findFresh(w) }, false},
		"no policy selects it any more":             {func(w *fixture) { w.facts.Policy = policy.Effective{}; w.decide() }, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			tc.story(w)
			if got := assess.Idle(&w.status, &w.facts, w.now); got != tc.want {
				t.Errorf("idle: %t after %v", got, w.steps)
			}
		})
	}
}

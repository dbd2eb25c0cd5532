package request_test

import (
	"testing"

	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestAWorkloadIsIdleIfItsRequestHasEndedAndNoChangeIsNew(t *testing.T) {
	restart := func(f *fixture) { f.kick(); f.complete(); f.decide() }
	findFresh := func(f *fixture) { f.startPods(61); f.facts.Checked.Changes = f.decide().Checked }
	for name, tc := range map[string]struct {
		scenario func(*fixture)
		want     bool
	}{
		"the request is new":                        {func(*fixture) {}, false},
		"its restart runs":                          {(*fixture).kick, false},
		"its restart has succeeded":                 {restart, true},
		"a change follows the restart":              {func(f *fixture) { restart(f); f.facts.Changes = freshness.Changes{db: at(90)} }, false},
		"its restart has failed":                    {func(f *fixture) { f.kick(); f.facts.Rollout = rollout.State{Failed: true}; f.decide() }, false},
		"the Pods were fresh":                       {findFresh, true},
		"the Pods were fresh for an earlier leader": {func(f *fixture) { findFresh(f); f.facts.Checked.Changes = nil }, false},
		"the Pods were fresh above a partition":     {func(f *fixture) { f.facts.Rollout.Partitioned = true; findFresh(f) }, false},
		"no policy selects it any more":             {func(f *fixture) { f.facts.Policy = policy.Effective{}; f.decide() }, true},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			tc.scenario(f)
			if got := assess.Idle(&f.status, &f.facts, f.now); got != tc.want {
				t.Errorf("idle: %t after %v", got, f.steps)
			}
		})
	}
}

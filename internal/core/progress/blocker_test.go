package progress

import (
	"testing"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestWhatBlocksAStalledRollout(t *testing.T) {
	unpullable := notReadyPod("web-a", "web-2", freshness.Health{CannotStart: true})
	failing := notReadyPod("web-b", "web-2", freshness.Health{Failing: true})
	oldFailing := notReadyPod("web-c", "web-1", freshness.Health{Failing: true})
	ordered := rollout.State{OrderedReady: true}
	for name, tc := range map[string]struct {
		pods                          []freshness.Pod
		state                         rollout.State
		stale                         freshness.ChangeResults
		undiagnosed, evictionsBlocked bool
		want                          Blocker
	}{
		"the new Pod cannot start":          {pods: []freshness.Pod{unpullable}, want: Blocker{CannotStart: true}},
		"the rollout has not stalled yet":   {pods: []freshness.Pod{unpullable}, undiagnosed: true},
		"another new Pod has started":       {pods: []freshness.Pod{unpullable, failing}},
		"that Pod is of another release":    {pods: []freshness.Pod{unpullable, failing}, state: rollout.State{Traits: rollout.Traits{HasReleases: true}}, want: Blocker{CannotStart: true}},
		"an old Pod is down":                {pods: []freshness.Pod{oldFailing}},
		"the same, in an ordered rollout":   {pods: []freshness.Pod{oldFailing}, state: ordered, want: Blocker{Pod: "web-c"}},
		"the same, and it blocks evictions": {pods: []freshness.Pod{oldFailing}, evictionsBlocked: true, want: Blocker{Pod: "web-c"}},
		"an up-to-date Pod is down":         {pods: []freshness.Pod{failing}, state: ordered},
		"a stale new Pod is down":           {pods: []freshness.Pod{failing}, state: ordered, stale: lackedBy(failing), want: Blocker{Pod: "web-b"}},
	} {
		r := newRollout(tc.pods...)
		r.State = tc.state
		r.Diagnosed = !tc.undiagnosed
		if got, _ := r.Blocker(tc.stale, tc.evictionsBlocked); got != tc.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
	}
}

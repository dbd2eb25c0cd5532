package progress

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
)

func TestAChangeMayFixOnlyNewPodsThatHaveRunAndFail(t *testing.T) {
	runningFor := func(d time.Duration) freshness.Health { return freshness.Health{StartedAt: ago(d)} }
	for name, tc := range map[string]struct {
		revision     string
		health       freshness.Health
		othersTook   time.Duration
		mayFix       bool
		recheckAfter time.Duration
	}{
		"a new Pod crashes":           {revision: "web-2", health: freshness.Health{Crashing: true}, mayFix: true, recheckAfter: fixRecheckInterval},
		"an old Pod crashes":          {revision: "web-1", health: freshness.Health{Crashing: true}},
		"a new Pod has not started":   {revision: "web-2", recheckAfter: fixRecheckInterval},
		"a new Pod is starting":       {revision: "web-2", health: runningFor(57 * time.Second), recheckAfter: 3 * time.Second},
		"a new Pod takes too long":    {revision: "web-2", health: runningFor(time.Minute), mayFix: true, recheckAfter: fixRecheckInterval},
		"the application starts late": {revision: "web-2", health: runningFor(time.Minute), othersTook: 2 * time.Minute, recheckAfter: fixRecheckInterval},
	} {
		pod := notReadyPod("web-a", tc.revision, tc.health)
		r := newRollout(pod, freshness.Pod{ReadyAfter: tc.othersTook})
		var wantRecheck time.Time
		if tc.recheckAfter > 0 {
			wantRecheck = noon.Add(tc.recheckAfter)
		}
		if mayFix, recheckAt := r.MayFixNewPods(lackedBy(pod)); mayFix != tc.mayFix || !recheckAt.Equal(wantRecheck) {
			t.Errorf("%s: may fix %t, recheck at %s", name, mayFix, recheckAt)
		}
	}
}

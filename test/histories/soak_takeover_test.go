package histories

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

func TestAPodThatADeployReplacesDuringTheSoakIsNotAddedByScaling(t *testing.T) {
	for _, leaderSeesDeploy := range []bool{true, false} {
		t.Run(fmt.Sprint("the leader sees the deploy: ", leaderSeesDeploy), func(t *testing.T) {
			s := newScenario(t, v1alpha1.DaemonSet, 1).withDefaults()
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Replicas = 5 })
			s.c.Advance(time.Minute)
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Replicas = 2 }) // The other nodes stay.
			s.withLeader().rotate("2")
			for r := s.c.Objects.Request(s.w.Key); r == nil || r.Status.Ready().Reason != v1alpha1.ReasonSoaking; {
				s.c.Advance(time.Second)
				r = s.c.Objects.Request(s.w.Key)
			}
			s.c.Advance(2 * time.Second)
			if !leaderSeesDeploy {
				s.c.Managers[0].Stop()
			}
			old := s.w.Live()
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) {
				spec.ID.Image++
				spec.Replicas = 4
			})
			for slices.ContainsFunc(s.w.Live(), func(pod *simulator.Pod) bool { return slices.Contains(old, pod) }) {
				s.c.Advance(10 * time.Millisecond)
			}
			s.w.Timing.Startup = 50 * time.Second // Only the last replacement has yet to start.
			s.c.Advance(5 * time.Second)
			if !leaderSeesDeploy {
				s.startLeader()
			}
			s.c.Advance(40 * time.Second)
			if len(s.c.Trace.Completions) > 0 {
				t.Fatalf("%s\nthe canary has passed without its last Pod", s.c.RecentLog())
			}
			s.c.Advance(time.Minute)
			s.expectPhase(v1alpha1.PhaseSucceeded)
		})
	}
}

package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Pods start in 12 seconds, and an autoscaler adds one every 8.
func TestScalingIsNoRollout(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.startLeader()
		s.c.advance(time.Minute)
		s.w.timing.startup = 12 * time.Second
		grow := func() {
			s.w.updateSpec(func(spec *workloadSpec) { spec.replicas++ })
			s.c.advance(8 * time.Second)
		}
		grow()
		s.rotate("2")
		grow()
		s.expectRestarts(1)
		grow()
		s.c.advance(time.Hour)
		s.expectRestarts(1)
		s.expectPhase(v1alpha1.PhaseSucceeded)
		s.expectFresh()
	})
}

package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Pods start in 12 seconds, and an autoscaler adds one every 8.
func TestScalingIsNoRollout(t *testing.T) {
	inEveryKind(t, func(s *scene) {
		s.lead()
		s.c.pass(time.Minute)
		s.w.pace.boot = 12 * time.Second
		grow := func() {
			s.w.respec(func(spec *workloadSpec) { spec.replicas++ })
			s.c.pass(8 * time.Second)
		}
		grow()
		s.rotate("2")
		grow()
		s.expectRestarts(1)
		grow()
		s.c.pass(time.Hour)
		s.expectRestarts(1)
		s.expectPhase(v1alpha1.PhaseSucceeded)
		s.expectCurrent()
	})
}

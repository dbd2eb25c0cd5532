package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// KICK checks the gate again while its patch is delayed. Only the Pods show that a restartAt in the future is no restart in progress.
func TestASlowPatchRestartsAnArgoRolloutWithAScheduledRestart(t *testing.T) {
	s := newArgoScenario(t)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Stamp = "2100-01-01T00:00:00Z" })
	m := s.startLeader()
	s.c.Advance(time.Hour)
	m.BeforeWrite = func() { m.Stall(2 * time.Second) }
	s.rotate("2")
	s.c.Advance(5 * time.Minute)
	s.expectRestarts(1)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectFresh()
}

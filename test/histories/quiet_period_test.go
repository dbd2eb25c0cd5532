package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// The request is older than maxQuiet when the correction comes.
func TestACorrectionGetsItsQuietPeriod(t *testing.T) {
	s := recreating(t).withDefaults().withLeader()
	s.c.KubeletLag = 2 * time.Second
	s.rotate("2" + string(simulator.StaysNotReady))
	s.c.Advance(5 * time.Minute)
	s.fixSecret()
	s.c.Advance(time.Hour)
	s.expectFresh()
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestThreeChangesAtTheEndOfALongWaitCauseOneRestart(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1).withDefaults()
	s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark + "-1"})
	s.runSinglePod(1)
	s.renameKey()
	s.c.Advance(time.Hour)
	s.rotate("2")
	for _, value := range []string{"-2", "-3"} {
		s.c.Advance(2 * time.Second)
		s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark + value})
	}
	s.expectOneRestartFixes()
}

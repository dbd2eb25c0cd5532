package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

const widePods = 120

// widen gives the workload more Pods than one page holds, each on its own node.
func (s *scenario) widen() *scenario {
	s.w.Parallel = s.w.Key.Kind == v1alpha1.StatefulSet
	s.w.ScaleTo(widePods)
	s.c.Advance(time.Hour)
	return s.withLeader()
}

// loseZone takes down the last third of the nodes.
func (s *scenario) loseZone() {
	for ordinal := 2 * widePods / 3; ordinal < widePods; ordinal++ {
		s.w.LoseNode(s.w.NodeFor(ordinal))
	}
}

func (s *scenario) failProbes(pods []*simulator.Pod) {
	for _, p := range pods {
		p.SetReady(false)
	}
	s.w.Resync()
}

func TestAListThatExpiresDecidesNothing(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.widen().c.PodPages.Expired = true
		s.rotate("2")
		s.c.Advance(5 * time.Minute)
		s.expectRestarts(0)
		s.c.PodPages.Expired = false
		s.c.Advance(time.Hour)
		s.expectOneRestartFixes()
		if s.c.PodPages.Largest != 100 {
			s.Errorf("the largest page had %d Pods", s.c.PodPages.Largest)
		}
	})
}

func TestARestartOfUnreadyPodsReadsFewNodes(t *testing.T) {
	for _, ready := range []int{0, 1} {
		s := newScenario(t, v1alpha1.DaemonSet, 1).widen()
		s.failProbes(s.w.Live()[ready:])
		reads := 0
		s.w.OnRestart = func() { reads = s.c.NodeReads }
		s.rotate("2")
		s.c.Advance(time.Hour)
		s.expectOneRestartFixes()
		if reads == 0 || reads > 64 {
			t.Errorf("with %d ready Pods, %d nodes were read before the restart", ready, reads)
		}
	}
}

func TestAGoodRestartEndsIfAZoneDies(t *testing.T) {
	for name, podsStartedFor := range map[string]time.Duration{"under ready Pods": time.Minute, "under starting Pods": 15 * time.Second} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.DaemonSet, 1)
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.OnDelete = true })
			s.widen().w.Timing.Startup = 30 * time.Second
			s.rotate("2")
			s.c.Advance(time.Minute)
			old := s.w.Live()
			for _, p := range old[1:] {
				p.Evict()
			}
			s.c.Advance(podsStartedFor)
			s.loseZone()
			old[0].Evict()
			s.c.Advance(time.Hour)
			s.expectPhase(v1alpha1.PhaseSucceeded)
			s.expectMessage("the node is not ready")
		})
	}
}

func TestAWideRecreateWaitsForDeadNodes(t *testing.T) {
	for name, disturb := range map[string]func(*scenario){
		"a zone": (*scenario).loseZone,
		"one node, of which its unready Pod shows nothing": func(s *scenario) {
			s.failProbes(s.w.Live()[1:])
			s.w.LoseNode(s.w.NodeFor(widePods - 1))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := recreating(t).widen()
			disturb(s)
			s.rotate("2")
			s.c.Advance(time.Hour)
			s.expectRestarts(0)
			s.expectMessage(v1alpha1.ReasonEvictionBlocked)
		})
	}
}

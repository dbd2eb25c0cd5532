package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

const widePods = 120

// widen gives the workload more Pods than one page holds, each on its own node.
func (s *scenario) widen() *scenario {
	s.w.parallel = s.w.key.kind == v1alpha1.StatefulSet
	s.w.scaleTo(widePods)
	s.c.advance(time.Hour)
	return s.withLeader()
}

// loseZone takes down the last third of the nodes.
func (s *scenario) loseZone() {
	for ordinal := 2 * widePods / 3; ordinal < widePods; ordinal++ {
		s.w.loseNode(s.w.nodeFor(ordinal))
	}
}

func (s *scenario) failProbes(pods []*pod) {
	for _, p := range pods {
		p.setReady(false)
	}
	s.w.resync()
}

func TestAListThatExpiresDecidesNothing(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.widen().c.podPages.expired = true
		s.rotate("2")
		s.c.advance(5 * time.Minute)
		s.expectRestarts(0)
		s.c.podPages.expired = false
		s.c.advance(time.Hour)
		s.expectOneRestartFixes()
		if s.c.podPages.largest != 100 {
			s.Errorf("the largest page had %d Pods", s.c.podPages.largest)
		}
	})
}

func TestARestartOfUnreadyPodsReadsFewNodes(t *testing.T) {
	for _, ready := range []int{0, 1} {
		s := newScenario(t, v1alpha1.DaemonSet, 1).widen()
		s.failProbes(s.w.live()[ready:])
		reads := 0
		s.w.onRestart = func() { reads = s.c.nodeReads }
		s.rotate("2")
		s.c.advance(time.Hour)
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
			s.w.updateSpec(func(spec *workloadSpec) { spec.onDelete = true })
			s.widen().w.timing.startup = 30 * time.Second
			s.rotate("2")
			s.c.advance(time.Minute)
			old := s.w.live()
			for _, p := range old[1:] {
				p.evict()
			}
			s.c.advance(podsStartedFor)
			s.loseZone()
			old[0].evict()
			s.c.advance(time.Hour)
			s.expectPhase(v1alpha1.PhaseSucceeded)
			s.expectMessage("the node is not ready")
		})
	}
}

func TestAWideRecreateWaitsForDeadNodes(t *testing.T) {
	for name, disturb := range map[string]func(*scenario){
		"a zone": (*scenario).loseZone,
		"one node, of which its unready Pod shows nothing": func(s *scenario) {
			s.failProbes(s.w.live()[1:])
			s.w.loseNode(s.w.nodeFor(widePods - 1))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := recreating(t).widen()
			disturb(s)
			s.rotate("2")
			s.c.advance(time.Hour)
			s.expectRestarts(0)
			s.expectMessage(v1alpha1.ReasonEvictionBlocked)
		})
	}
}

package histories

import (
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func recreating(t *testing.T) *scenario {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.w.updateSpec(func(spec *workloadSpec) { spec.recreate = true })
	return s
}

func TestRecreateKeepsItsPodsUntilADeadNodeIsGone(t *testing.T) {
	for name, tc := range map[string]struct {
		downFor               time.Duration
		crashed, forbidsNodes bool
	}{
		"before the eviction":         {downFor: time.Second},
		"with a Pod that had crashed": {downFor: time.Second, crashed: true},
		"during the grace period":     {downFor: evictionDelay + time.Second},
		"after the grace period":      {downFor: time.Hour},
		"without permission on nodes": {downFor: time.Hour, forbidsNodes: true},
		"… before the eviction":       {downFor: time.Second, forbidsNodes: true},
		"… during the grace period":   {downFor: evictionDelay + time.Second, forbidsNodes: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := recreating(t).withLeader()
			s.c.forbidsNodes = tc.forbidsNodes
			if tc.crashed {
				s.w.makeFaulty(0)
				s.c.advance(time.Hour)
			}
			dead := s.w.nodeFor(0)
			s.w.loseNode(dead)
			clear(s.w.faulty)
			s.c.advance(tc.downFor)
			s.rotate("2")
			s.c.advance(time.Hour)
			s.expectRestarts(0)
			s.expectMessage(v1alpha1.ReasonEvictionBlocked)
			s.expectMessage(dead.name)
			s.w.replaceNode(dead)
			s.expectOneRestartFixes()
		})
	}
}

func TestRecreateBesideADeadNodeGetsTheValueIfTheUserDeletesThePods(t *testing.T) {
	s := recreating(t).withLeader()
	s.w.loseNode(s.w.nodeFor(0))
	s.c.advance(time.Hour)
	s.rotate("2")
	s.c.advance(time.Minute)
	s.expectMessage(v1alpha1.ReasonEvictionBlocked)
	for _, p := range s.w.live() {
		p.evict()
	}
	s.c.advance(10 * time.Minute)
	s.expectPhase(v1alpha1.PhaseNoLongerRequired)
	s.expectRestarts(0)
}

func TestRecreateWaitsForTheDeadNodeOfAStartingPod(t *testing.T) {
	s := recreating(t).withLeader()
	s.w.timing.startup = 40 * time.Second
	s.w.scaleTo(4)
	s.c.advance(10 * time.Second)
	s.w.loseNode(s.w.nodeFor(3))
	s.c.advance(5 * time.Second)
	s.rotate("2")
	s.c.advance(time.Hour)
	s.expectRestarts(0)
	s.expectMessage(v1alpha1.ReasonEvictionBlocked)
}

func TestAStatefulSetWithRecreateWaitsForADeadNode(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.w.updateSpec(func(spec *workloadSpec) { spec.recreate = true })
	s.withLeader().w.loseNode(s.w.nodeFor(0))
	s.c.advance(time.Hour)
	s.rotate("2")
	s.c.advance(time.Hour)
	s.expectMessage(v1alpha1.ReasonEvictionBlocked)
	s.expectRestarts(0)
}

func TestThePluginAdvisesNoRestartThatADeadNodeWouldStop(t *testing.T) {
	s := recreating(t).withLeader()
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.DryRun = true })
	s.c.write(db, map[string]string{passwordKey: contentMark + "-1"})
	s.w.loseNode(s.w.nodeFor(0))
	g := s.scanBeforeRotation()
	g.storeValue("2")
	s.expectNoRevocation(g, "Recreate starts no Pod")
	if strings.Contains(g.output.String(), "rollout restart") {
		t.Errorf("the wait advises a restart: %s", &g.output)
	}
}

package histories

import (
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

func recreating(t *testing.T) *scenario {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Recreate = true })
	return s
}

func TestRecreateKeepsItsPodsUntilADeadNodeIsGone(t *testing.T) {
	for name, tc := range map[string]struct {
		downFor               time.Duration
		crashed, forbidsNodes bool
	}{
		"before the eviction":         {downFor: time.Second},
		"with a Pod that had crashed": {downFor: time.Second, crashed: true},
		"during the grace period":     {downFor: simulator.EvictionDelay + time.Second},
		"after the grace period":      {downFor: time.Hour},
		"without permission on nodes": {downFor: time.Hour, forbidsNodes: true},
		"… before the eviction":       {downFor: time.Second, forbidsNodes: true},
		"… during the grace period":   {downFor: simulator.EvictionDelay + time.Second, forbidsNodes: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := recreating(t).withLeader()
			s.c.ForbidsNodes = tc.forbidsNodes
			if tc.crashed {
				s.w.MakeFaulty(0)
				s.c.Advance(time.Hour)
			}
			dead := s.w.NodeFor(0)
			s.w.LoseNode(dead)
			clear(s.w.Faulty)
			s.c.Advance(tc.downFor)
			s.rotate("2")
			s.c.Advance(time.Hour)
			s.expectRestarts(0)
			s.expectMessage(v1alpha1.ReasonEvictionBlocked)
			s.expectMessage(dead.Name)
			s.w.ReplaceNode(dead)
			s.expectOneRestartFixes()
		})
	}
}

func TestRecreateBesideADeadNodeGetsTheValueIfTheUserDeletesThePods(t *testing.T) {
	s := recreating(t).withLeader()
	s.w.LoseNode(s.w.NodeFor(0))
	s.c.Advance(time.Hour)
	s.rotate("2")
	s.c.Advance(time.Minute)
	s.expectMessage(v1alpha1.ReasonEvictionBlocked)
	for _, p := range s.w.Live() {
		p.Evict()
	}
	s.c.Advance(10 * time.Minute)
	s.expectPhase(v1alpha1.PhaseNoLongerRequired)
	s.expectRestarts(0)
}

func TestRecreateWaitsForTheDeadNodeOfAStartingPod(t *testing.T) {
	s := recreating(t).withLeader()
	s.w.Timing.Startup = 40 * time.Second
	s.w.ScaleTo(4)
	s.c.Advance(10 * time.Second)
	s.w.LoseNode(s.w.NodeFor(3))
	s.c.Advance(5 * time.Second)
	s.rotate("2")
	s.c.Advance(time.Hour)
	s.expectRestarts(0)
	s.expectMessage(v1alpha1.ReasonEvictionBlocked)
}

func TestAStatefulSetWithRecreateWaitsForADeadNode(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Recreate = true })
	s.withLeader().w.LoseNode(s.w.NodeFor(0))
	s.c.Advance(time.Hour)
	s.rotate("2")
	s.c.Advance(time.Hour)
	s.expectMessage(v1alpha1.ReasonEvictionBlocked)
	s.expectRestarts(0)
}

func TestThePluginAdvisesNoRestartThatADeadNodeWouldStop(t *testing.T) {
	s := recreating(t).withLeader()
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.DryRun = true })
	s.c.Write(simulator.DB, map[string]string{runner.PasswordKey: simulator.ContentMark + "-1"})
	s.w.LoseNode(s.w.NodeFor(0))
	g := s.scanBeforeRotation()
	g.StoreValue("2")
	s.expectNoRevocation(g, "bypasses EvictionBlocked")
	if strings.Contains(g.Output.String(), "rollout restart") {
		t.Errorf("the wait advises a restart: %s", &g.Output)
	}
}

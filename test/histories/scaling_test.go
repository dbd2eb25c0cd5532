package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// Pods start in 12 seconds, and an autoscaler adds one every 8.
func TestScalingIsNoRollout(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.startLeader()
		s.c.Advance(time.Minute)
		s.w.Timing.Startup = 12 * time.Second
		grow := func() {
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Replicas++ })
			s.c.Advance(8 * time.Second)
		}
		grow()
		s.rotate("2")
		grow()
		s.expectRestarts(1)
		grow()
		s.c.Advance(time.Hour)
		s.expectRestarts(1)
		s.expectPhase(v1alpha1.PhaseSucceeded)
		s.expectFresh()
	})
}

// An alert on a stalled request fires only if the request stays stalled.
func TestAnAutoscalerDoesNotClearAStall(t *testing.T) {
	for name, after := range map[string]time.Duration{"of a deploy": 0, "of KICK's restart": time.Second} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			s.startLeader()
			s.c.Advance(time.Minute)
			s.w.Timing.Startup = 10 * time.Second
			s.w.Timing.Controller = 200 * time.Millisecond
			s.rotate("2")
			if after > 0 {
				s.c.Advance(after)
			}
			s.deployImage(true)
			for i, replicas := range []int32{4, 3, 4, 3, 4, 3, 4, 3, 4, 3, 4, 3} {
				s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Replicas = replicas })
				for range 15 {
					s.c.Advance(time.Second)
					if i >= 8 {
						s.expectStalled(v1alpha1.ReasonRolloutBlocked, "ImagePullBackOff")
					}
				}
			}
		})
	}
}

// The old Pod takes long to terminate, and the new Pod is lost meanwhile.
func TestTheDeadlineCountsFromTheEndOfARolloutThatLosesItsPod(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.runSinglePod(0)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: 3 * time.Minute}
	})
	s.w.Timing.Startup = 170 * time.Second
	s.w.Timing.Stop = 10 * time.Minute
	s.rotate("2")
	s.c.Advance(100 * time.Second)
	s.w.DeletePod(s.w.Live()[0])
	s.w.Resync()
	s.c.Advance(80 * time.Second)
	s.w.Timing.Startup = 150 * time.Second
	s.replacePod(140 * time.Second)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.c.Advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

// The judge has to know too that the rollout is over: the Pods that scaling has removed do not come back.
func TestARestartEndsAfterScalingDownBesideAPodThatWasDown(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.w.Parallel = true
	s.w.MakeFaulty(0)
	s.withLeader().c.Advance(5 * time.Minute)
	s.rotate("2")
	s.c.Advance(time.Second)
	s.expectRestarts(1)
	s.w.ScaleTo(2)
	s.c.Advance(5 * time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	if at := s.c.Trace.StateOf(s.w).RolledOutAt; at.Before(s.c.Trace.Patches[0].At) {
		t.Errorf("for the judge, the last rollout ended at %s", at)
	}
}

// The same goes for a Pod that has lost its node, but only once each other Pod that was ready has a ready replacement.
func TestARestartEndsAfterLosingANodeBesideAPodThatWasDown(t *testing.T) {
	for flaw, ends := range map[simulator.Defect]bool{simulator.NoDefect: true, simulator.StaysNotReady: false} {
		s := newScenario(t, v1alpha1.DaemonSet, 1)
		s.w.ScaleTo(4)
		s.w.MakeFaulty(0)
		s.withLeader().c.Advance(5 * time.Minute)
		s.rotate("2" + string(flaw))
		s.c.Advance(time.Second)
		s.expectRestarts(1)
		s.w.LoseNode(s.w.NodeFor(1))
		for _, pod := range s.w.Live() { // The Pod that is down holds up the rolling update.
			if pod.Outdated() {
				pod.Evict()
			}
		}
		s.c.Advance(5 * time.Minute)
		if at := s.c.Trace.StateOf(s.w).RolledOutAt; at.After(s.c.Trace.Patches[0].At) != ends {
			t.Errorf("%s\nvalue%s: for the judge, the last rollout ended at %s", s.c.RecentLog(), flaw, at)
		}
	}
}

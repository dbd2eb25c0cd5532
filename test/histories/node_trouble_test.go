package histories

import (
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/test/histories/simulator"
)

func (s *scenario) expectMessage(text string) {
	s.Helper()
	if got := s.c.DescribeRequest(s.w); !strings.Contains(got, text) {
		s.Errorf("%s\nthe request is %s, want %q", s.c.RecentLog(), got, text)
	}
}

// forbidAlarms fails the test if any request is Stalled from now on.
func (s *scenario) forbidAlarms() {
	s.c.Trace.OnStatus = func(w *simulator.Workload, status *v1alpha1.KickRequestStatus) {
		if requeststatus.IsStalled(status) {
			s.c.Fail("%s raises an alarm: %s", w.Key, status.Ready().Message)
		}
	}
}

func TestOnDeleteNamesADeadOrFullNodeAndSucceeds(t *testing.T) {
	s := newScenario(t, v1alpha1.DaemonSet, 1)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.OnDelete = true })
	s.withLeader().forbidAlarms()
	s.rotate("2")
	s.c.Advance(time.Minute)
	s.replacePod(time.Minute)
	dead := s.w.NodeFor(0)
	s.w.LoseNode(dead)
	full := s.w.JoinNode()
	full.Full = true
	s.c.Advance(time.Hour)
	s.replaceOutdated()
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectMessage(dead.Name)
	s.expectMessage(full.Name)
}

func TestACanaryPassesWithoutANodeThatDiesDuringItsSoak(t *testing.T) {
	s, canary := withOneBrokenPod(t, v1alpha1.DaemonSet, simulator.NoDefect)
	s.forbidAlarms()
	s.c.Advance(10 * time.Second)
	canary.LoseNode(canary.NodeFor(0))
	s.c.Advance(time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.w = canary
	s.expectMessage(canary.NodeFor(0).Name)
}

func TestANodeDoesNotExcuseAPodThatHadFailedBeforeItDied(t *testing.T) {
	for _, flaw := range []simulator.Defect{simulator.Crashes, simulator.StaysNotReady} {
		s, canary := withOneBrokenPod(t, v1alpha1.DaemonSet, flaw)
		s.c.Advance(5 * time.Minute)
		canary.LoseNode(canary.NodeFor(canary.Fragile))
		s.c.Advance(time.Hour)
		s.expectCanaryFailed(s.w)
		s.expectRestarts(1)

		s = newScenario(t, v1alpha1.DaemonSet, 1).withLeader()
		s.w.Fragile = 2
		s.rotate("2" + string(simulator.InOnePod+flaw))
		s.c.Advance(5 * time.Minute)
		s.w.LoseNode(s.w.NodeFor(s.w.Fragile))
		s.c.Advance(time.Hour)
		s.expectPhase(v1alpha1.PhaseFailed)
	}
}

func TestAHealthyRestartReadsNoNode(t *testing.T) {
	restart := func(s *scenario) {
		s.w.Timing.Startup = 40 * time.Second
		s.withLeader().rotate("2")
		s.expectOneRestartFixes()
		if s.c.NodeReads > 0 {
			s.Errorf("%d reads of nodes", s.c.NodeReads)
		}
	}
	forEachKind(t, restart)
	restart(recreating(t))
}

func TestNeitherAnEvictionNorTheDeletionOfItsNodeExcusesABrokenMember(t *testing.T) {
	s, canary := withOneBrokenPod(t, v1alpha1.StatefulSet, simulator.StaysNotReady)
	s.c.Advance(5 * time.Minute)
	dead := canary.NodeFor(canary.Fragile)
	canary.LoseNode(dead)
	for range 2 {
		s.c.Advance(time.Hour)
		s.replaceLeader()
		s.c.Advance(time.Minute)
		s.expectCanaryFailed(s.w)
		delete(s.c.Nodes, dead.Name) // Its Pod stays until the garbage collector runs.
	}
}

func TestWithoutPermissionOnNodesACompleteDaemonSetSucceeds(t *testing.T) {
	s := newScenario(t, v1alpha1.DaemonSet, 1)
	s.c.ForbidsNodes = true
	s.w.Timing.Startup = 20 * time.Second
	s.withLeader().rotate("2")
	s.c.Advance(50 * time.Second)
	s.w.LoseNode(s.w.NodeFor(0))
	s.expectOneRestartFixes()
}

func TestWithoutPermissionOnNodesADeadNodeStopsNeitherACanaryNorOnDelete(t *testing.T) {
	s, canary := withOneBrokenPod(t, v1alpha1.DaemonSet, simulator.NoDefect)
	s.c.ForbidsNodes = true
	s.forbidAlarms()
	s.c.Advance(10 * time.Second)
	canary.LoseNode(canary.NodeFor(0))
	s.c.Advance(time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)

	forOnDelete(t, "2", func(s *scenario) {
		s.c.ForbidsNodes = true
		s.forbidAlarms()
		s.replacePod(time.Minute)
		dead := s.w.NodeFor(0)
		s.w.LoseNode(dead)
		s.replaceOutdated()
		s.expectPhase(v1alpha1.PhaseSucceeded)
		s.expectMessage(dead.Name)
	})
}

func TestAPodWithoutANodeFailsOnlyOneRestart(t *testing.T) {
	rotateTwice := func(s *scenario, lastReplaced int) {
		s.withLeader().w.NodeFor(lastReplaced).Full = true
		s.rotate("2")
		s.c.Advance(time.Hour)
		s.expectPhase(v1alpha1.PhaseFailed)
		s.uncounted = 1
		s.rotate("3")
		s.expectOneRestartFixes()
		s.expectMessage("already down before the restart")
	}
	rotateTwice(recreating(t), 2)
	rolling := newScenario(t, v1alpha1.Deployment, 1)
	rolling.w.ScaleTo(4)
	rotateTwice(rolling, 3)
}

func TestTheReplacementOfAnOldPodOnADeadNodeIsNotAddedByScaling(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1).withLeader()
	last := s.w.NodeFor(2)
	full := s.w.AddNode(2, s.c.Now)
	full.Full = true
	s.rotate("2")
	s.c.Advance(time.Minute)
	s.w.NodeFor(3).Full = true
	s.w.ScaleTo(4)
	s.c.Advance(time.Minute)
	s.w.Timing.Controller = time.Minute
	s.w.LoseNode(last)
	s.c.Advance(3 * time.Minute)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.w.MakeRoom(full)
	s.expectOneRestartFixes()
}

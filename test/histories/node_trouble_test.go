package histories

import (
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

func (s *scenario) expectMessage(text string) {
	s.Helper()
	if got := s.c.describeRequest(s.w); !strings.Contains(got, text) {
		s.Errorf("%s\nthe request is %s, want %q", s.c.recentLog(), got, text)
	}
}

// forbidAlarms fails the test if any request is Stalled from now on.
func (s *scenario) forbidAlarms() {
	s.c.trace.onStatus = func(w *workload, status *v1alpha1.KickRequestStatus) {
		if requeststatus.IsStalled(status) {
			s.c.fail("%s raises an alarm: %s", w.key, status.Ready().Message)
		}
	}
}

func TestOnDeleteNamesADeadOrFullNodeAndSucceeds(t *testing.T) {
	s := newScenario(t, v1alpha1.DaemonSet, 1)
	s.w.updateSpec(func(spec *workloadSpec) { spec.onDelete = true })
	s.withLeader().forbidAlarms()
	s.rotate("2")
	s.c.advance(time.Minute)
	s.replacePod(time.Minute)
	dead := s.w.nodeFor(0)
	s.w.loseNode(dead)
	full := s.w.joinNode()
	full.full = true
	s.c.advance(time.Hour)
	s.replaceOutdated()
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectMessage(dead.name)
	s.expectMessage(full.name)
}

func TestACanaryPassesWithoutANodeThatDiesDuringItsSoak(t *testing.T) {
	s, canary := withOneBrokenPod(t, v1alpha1.DaemonSet, noDefect)
	s.forbidAlarms()
	s.c.advance(10 * time.Second)
	canary.loseNode(canary.nodeFor(0))
	s.c.advance(time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.w = canary
	s.expectMessage(canary.nodeFor(0).name)
}

func TestANodeDoesNotExcuseAPodThatHadFailedBeforeItDied(t *testing.T) {
	for _, flaw := range []defect{crashes, staysNotReady} {
		s, canary := withOneBrokenPod(t, v1alpha1.DaemonSet, flaw)
		s.c.advance(5 * time.Minute)
		canary.loseNode(canary.nodeFor(canary.fragile))
		s.c.advance(time.Hour)
		s.expectCanaryFailed(s.w)
		s.expectRestarts(1)

		s = newScenario(t, v1alpha1.DaemonSet, 1).withLeader()
		s.w.fragile = 2
		s.rotate("2" + string(inOnePod+flaw))
		s.c.advance(5 * time.Minute)
		s.w.loseNode(s.w.nodeFor(s.w.fragile))
		s.c.advance(time.Hour)
		s.expectPhase(v1alpha1.PhaseFailed)
	}
}

func TestAHealthyRestartReadsNoNode(t *testing.T) {
	restart := func(s *scenario) {
		s.w.timing.startup = 40 * time.Second
		s.withLeader().rotate("2")
		s.expectOneRestartFixes()
		if s.c.nodeReads > 0 {
			s.Errorf("%d reads of nodes", s.c.nodeReads)
		}
	}
	forEachKind(t, restart)
	restart(recreating(t))
}

func TestNeitherAnEvictionNorTheDeletionOfItsNodeExcusesABrokenMember(t *testing.T) {
	s, canary := withOneBrokenPod(t, v1alpha1.StatefulSet, staysNotReady)
	s.c.advance(5 * time.Minute)
	dead := canary.nodeFor(canary.fragile)
	canary.loseNode(dead)
	for range 2 {
		s.c.advance(time.Hour)
		s.replaceLeader()
		s.c.advance(time.Minute)
		s.expectCanaryFailed(s.w)
		delete(s.c.nodes, dead.name) // Its Pod stays until the garbage collector runs.
	}
}

func TestWithoutPermissionOnNodesACompleteDaemonSetSucceeds(t *testing.T) {
	s := newScenario(t, v1alpha1.DaemonSet, 1)
	s.c.forbidsNodes = true
	s.w.timing.startup = 20 * time.Second
	s.withLeader().rotate("2")
	s.c.advance(50 * time.Second)
	s.w.loseNode(s.w.nodeFor(0))
	s.expectOneRestartFixes()
}

func TestWithoutPermissionOnNodesADeadNodeStopsNeitherACanaryNorOnDelete(t *testing.T) {
	s, canary := withOneBrokenPod(t, v1alpha1.DaemonSet, noDefect)
	s.c.forbidsNodes = true
	s.forbidAlarms()
	s.c.advance(10 * time.Second)
	canary.loseNode(canary.nodeFor(0))
	s.c.advance(time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)

	forOnDelete(t, "2", func(s *scenario) {
		s.c.forbidsNodes = true
		s.forbidAlarms()
		s.replacePod(time.Minute)
		dead := s.w.nodeFor(0)
		s.w.loseNode(dead)
		s.replaceOutdated()
		s.expectPhase(v1alpha1.PhaseSucceeded)
		s.expectMessage(dead.name)
	})
}

func TestAPodWithoutANodeFailsOnlyOneRestart(t *testing.T) {
	rotateTwice := func(s *scenario, lastReplaced int) {
		s.withLeader().w.nodeFor(lastReplaced).full = true
		s.rotate("2")
		s.c.advance(time.Hour)
		s.expectPhase(v1alpha1.PhaseFailed)
		s.uncounted = 1
		s.rotate("3")
		s.expectOneRestartFixes()
		s.expectMessage("already down before the restart")
	}
	rotateTwice(recreating(t), 2)
	rolling := newScenario(t, v1alpha1.Deployment, 1)
	rolling.w.scaleTo(4)
	rotateTwice(rolling, 3)
}

func TestTheReplacementOfAnOldPodOnADeadNodeIsNotAddedByScaling(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1).withLeader()
	last := s.w.nodeFor(2)
	full := s.w.addNode(2, s.c.now)
	full.full = true
	s.rotate("2")
	s.c.advance(time.Minute)
	s.w.nodeFor(3).full = true
	s.w.scaleTo(4)
	s.c.advance(time.Minute)
	s.w.timing.controller = time.Minute
	s.w.loseNode(last)
	s.c.advance(3 * time.Minute)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.w.makeRoom(full)
	s.expectOneRestartFixes()
}

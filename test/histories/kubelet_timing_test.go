package histories

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// These scenarios were seen on a real node. The judge checks each reported success against what the containers have read.

// runSinglePod scales the scenario's workload to one Pod with the given layout, and starts a leader.
func (s *scenario) runSinglePod(layout int) {
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) {
		spec.Replicas = 1
		spec.ID.Layout = layout
	})
	s.startLeader()
	s.c.Advance(time.Hour)
}

// replacePod deletes the only Pod, and lets some time pass.
func (s *scenario) replacePod(then time.Duration) {
	s.w.DeletePod(s.w.Live()[0])
	s.w.Resync()
	s.c.Advance(then)
}

func (s *scenario) suspend(suspended bool) {
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = suspended })
}

// expectOneRestartFixes advances the clock by an hour, in which one restart has to deliver all changes.
func (s *scenario) expectOneRestartFixes() {
	s.Helper()
	s.c.Advance(time.Hour)
	s.expectRestarts(1)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectFresh()
}

func TestAChangeBetweenTheEnvironmentAndTheStartIsNotLost(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.runSinglePod(0)
		s.w.Timing.Create = 3500 * time.Millisecond
		s.replacePod(0)
		s.rotate("2")
		s.expectOneRestartFixes()
	})
}

func TestAContainerThatRunsUnreportedGetsItsChange(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.OnDelete = true })
	s.runSinglePod(0)
	s.w.Timing.PostStart = 30 * time.Second
	s.replacePod(8 * time.Second)
	s.rotate("2")
	s.c.Advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.replacePod(0)
	s.expectOneRestartFixes()
}

func TestAContainerThatRestartsAfterALongGracePeriodGetsNewFiles(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.runSinglePod(2)
		s.suspend(true)
		s.w.Timing.Kill = 150 * time.Second
		p := s.w.Live()[0]
		p.Hang(p.Containers[0])
		s.c.Advance(10 * time.Second)
		s.rotate("2")
		s.c.Advance(5 * time.Minute)
		s.suspend(false)
		s.expectOneRestartFixes()
	})
}

func TestASubPathThatWasMissingNeedsANewPod(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.runSinglePod(9)
		s.suspend(true)
		s.c.Write(simulator.Mail, map[string]string{"a": simulator.ContentMark})
		s.c.Advance(5 * time.Minute)
		p := s.w.Live()[0]
		p.Crash(p.Containers[0])
		s.c.Advance(time.Minute)
		s.suspend(false)
		s.expectOneRestartFixes()
	})
}

func TestRecreatedImmutableSourceIsReportedAsUnverified(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.c.Immutable[simulator.DB] = true
	s.c.Annotate(simulator.DB, false)
	s.runSinglePod(0)
	s.rotate("2")
	s.c.Advance(time.Hour)
	s.expectRestarts(1)
	if message := s.c.Objects.Request(s.w.Key).Status.Ready().Message; !strings.Contains(message, "immutable") {
		s.Errorf("the request ends with %q", message)
	}
}

func TestRecreatedImmutableSourceStaysUnverifiedWhileItIsMissing(t *testing.T) {
	const requiresDB, optionalDB = 0, 4
	for name, test := range map[string]struct {
		layout    int
		suspended bool
	}{
		"required, and the restart waits":      {layout: requiresDB, suspended: true},
		"required, and the restart is running": {layout: requiresDB},
		"optional, and the restart waits":      {layout: optionalDB, suspended: true},
		"optional, and the restart is running": {layout: optionalDB},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			s.c.Immutable[simulator.DB] = true
			s.c.Annotate(simulator.DB, false)
			s.c.Write(simulator.Mail, map[string]string{"a": simulator.ContentMark})
			s.c.Advance(time.Minute)
			s.runSinglePod(test.layout)
			s.suspend(test.suspended)
			s.w.Timing.Stuck = true
			s.rotate("2")
			s.c.Advance(30 * time.Second)
			s.c.Remove(simulator.DB)
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Replicas = 0 })
			s.c.Advance(5 * time.Minute)
			s.expectPhase(v1alpha1.PhaseSucceeded, v1alpha1.PhaseNoLongerRequired)
			if message := s.c.Objects.Request(s.w.Key).Status.Ready().Message; !strings.Contains(message, "immutable") {
				s.Errorf("the request ends with %q", message)
			}
		})
	}
}

func TestAPodWithoutANodeNeedsNoRestart(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.runSinglePod(0)
		s.w.Timing.Schedule = time.Hour
		s.replacePod(time.Minute)
		s.rotate("2")
		s.c.Advance(2 * time.Hour)
		s.expectRestarts(0)
		s.expectFresh()
	})
}

func TestPodScheduledAfterAChangeNeedsNoRestart(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.runSinglePod(0)
		s.c.Managers[0].Stop()
		s.w.Timing.Schedule = time.Hour
		s.replacePod(time.Minute)
		s.rotate("2")
		s.c.Advance(2 * time.Hour)
		s.startLeader()
		s.c.Advance(time.Hour)
		s.expectRestarts(0)
	})
}

func TestAPodThatHasWaitedForItsSourceOrKeyNeedsNoRestart(t *testing.T) {
	for name, before := range map[string]map[string]string{"source": nil, "key": {"b": simulator.ContentMark}} {
		t.Run(name, func(t *testing.T) {
			forEachKind(t, func(s *scenario) {
				if before != nil {
					s.c.Write(simulator.Config, before)
				}
				s.runSinglePod(3)
				s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark, "b": simulator.ContentMark})
				s.c.Advance(time.Hour)
				s.expectRestarts(0)
				s.expectPhase(v1alpha1.PhaseNoLongerRequired)
			})
		})
	}
}

func TestManualRestartReplacesAPodThatDoesNotRun(t *testing.T) {
	for name, breakPod := range map[string]func(*simulator.Timing){
		"it has no node":        func(p *simulator.Timing) { p.Schedule = 24 * time.Hour },
		"it pulls its image":    func(p *simulator.Timing) { p.Pull = 24 * time.Hour },
		"it hangs in a hook":    func(p *simulator.Timing) { p.PostStart = 24 * time.Hour },
		"it does not get ready": func(p *simulator.Timing) { p.Startup = 24 * time.Hour },
	} {
		t.Run(name, func(t *testing.T) {
			forEachKind(t, func(s *scenario) {
				s.runSinglePod(0)
				breakPod(&s.w.Timing)
				s.replacePod(time.Minute)
				s.w.Timing = simulator.FastTiming
				s.w.RequestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.Now), RequestedBy: "alice"})
				s.c.Advance(15 * time.Second)
				s.expectRestarts(1)
				s.expectOneRestartFixes()
			})
		})
	}
}

func TestAStuckRestartFailsAtItsDeadline(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
			p.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: time.Minute}
		})
		s.runSinglePod(0)
		s.w.Timing.Stuck = true
		s.rotate("2")
		s.c.Advance(59 * time.Second)
		s.expectPhase(v1alpha1.PhaseExecuting)
		s.c.Advance(5 * time.Second)
		s.expectPhase(v1alpha1.PhaseFailed)
	})
}

func TestARestartEndsWithItsLastOldPod(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.runSinglePod(0)
		s.w.Timing.Stop = 70 * time.Second
		s.rotate("2")
		s.c.Advance(70 * time.Second)
		s.expectPhase(v1alpha1.PhaseExecuting)
		s.c.Advance(5 * time.Second)
		s.expectPhase(v1alpha1.PhaseSucceeded)
	})
}

// KICK reads only the second value, and cannot know which one the container has.
func TestAPodThatHasWaitedForAKeyWithTwoValuesIsRestarted(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.c.Write(simulator.Config, map[string]string{"b": simulator.ContentMark})
		s.runSinglePod(3)
		s.c.Managers[0].Stop()
		s.c.StartManager(time.Minute, 0)
		s.c.Advance(time.Hour)
		s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark + "-1", "b": simulator.ContentMark})
		s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark + "-2", "b": simulator.ContentMark})
		s.c.Advance(time.Hour)
		s.expectRestarts(1)
	})
}

// revertUnderSuspension changes the Secret for long enough that the kubelet refreshes its volume, and then changes it back.
func (s *scenario) revertUnderSuspension(meanwhile func()) {
	s.suspend(true)
	s.rotate("2")
	s.c.Advance(5 * time.Minute)
	meanwhile()
	s.c.Advance(time.Minute)
	s.rotate("1")
	s.c.Advance(5 * time.Minute)
	s.suspend(false)
}

// crashApplication crashes the last container of the only Pod.
func (s *scenario) crashApplication() {
	p := s.w.Live()[0]
	p.Crash(p.Containers[len(p.Containers)-1])
}

func TestAContainerThatGotRevertedContentFromASidecarIsRestarted(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.runSinglePod(simulator.CopyingSidecar)
		s.revertUnderSuspension(s.crashApplication)
		if len(s.w.LackingSources()) == 0 {
			s.Fatal("the application has not kept the reverted content")
		}
		s.expectOneRestartFixes()
	})
}

func TestARevertRestartsNoPodWithASidecarWhoseContainersKeptRunning(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.runSinglePod(simulator.CopyingSidecar)
		s.revertUnderSuspension(func() {})
		s.crashApplication() // The request has ended, and still shows that the revert needs no restart.
		s.c.Advance(time.Minute)
		s.replaceLeader()
		s.c.Advance(time.Hour)
		s.expectRestarts(0)
		s.expectFresh()
	})
}

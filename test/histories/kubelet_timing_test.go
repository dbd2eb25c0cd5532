package histories

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// These scenarios were seen on a real node. The judge checks each reported success against what the containers have read.

// runSinglePod scales the scenario's workload to one Pod with the given layout, and starts a leader.
func (s *scenario) runSinglePod(layout int) {
	s.w.updateSpec(func(spec *workloadSpec) {
		spec.replicas = 1
		spec.id.layout = layout
	})
	s.startLeader()
	s.c.advance(time.Hour)
}

// replacePod deletes the only Pod, and lets some time pass.
func (s *scenario) replacePod(then time.Duration) {
	s.w.deletePod(s.w.live()[0])
	s.w.resync()
	s.c.advance(then)
}

func (s *scenario) suspend(suspended bool) {
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = suspended })
}

// expectOneRestartFixes advances the clock by an hour, in which one restart has to deliver all changes.
func (s *scenario) expectOneRestartFixes() {
	s.Helper()
	s.c.advance(time.Hour)
	s.expectRestarts(1)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectFresh()
}

func TestAChangeBetweenTheEnvironmentAndTheStartIsNotLost(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.runSinglePod(0)
		s.w.timing.create = 3500 * time.Millisecond
		s.replacePod(0)
		s.rotate("2")
		s.expectOneRestartFixes()
	})
}

func TestAContainerThatRunsUnreportedGetsItsChange(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.w.updateSpec(func(spec *workloadSpec) { spec.onDelete = true })
	s.runSinglePod(0)
	s.w.timing.postStart = 30 * time.Second
	s.replacePod(8 * time.Second)
	s.rotate("2")
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.replacePod(0)
	s.expectOneRestartFixes()
}

func TestAContainerThatRestartsAfterALongGracePeriodGetsNewFiles(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.runSinglePod(2)
		s.suspend(true)
		s.w.timing.kill = 150 * time.Second
		p := s.w.live()[0]
		p.hang(p.containers[0])
		s.c.advance(10 * time.Second)
		s.rotate("2")
		s.c.advance(5 * time.Minute)
		s.suspend(false)
		s.expectOneRestartFixes()
	})
}

func TestASubPathThatWasMissingNeedsANewPod(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.runSinglePod(9)
		s.suspend(true)
		s.c.write(mail, map[string]string{"a": contentMark})
		s.c.advance(5 * time.Minute)
		p := s.w.live()[0]
		p.crash(p.containers[0])
		s.c.advance(time.Minute)
		s.suspend(false)
		s.expectOneRestartFixes()
	})
}

func TestRecreatedImmutableSourceIsReportedAsUnverified(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.c.immutable[db] = true
	s.c.annotate(db, false)
	s.runSinglePod(0)
	s.rotate("2")
	s.c.advance(time.Hour)
	s.expectRestarts(1)
	if message := s.c.objects.request(s.w.key).Status.Ready().Message; !strings.Contains(message, "immutable") {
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
			s.c.immutable[db] = true
			s.c.annotate(db, false)
			s.c.write(mail, map[string]string{"a": contentMark})
			s.c.advance(time.Minute)
			s.runSinglePod(test.layout)
			s.suspend(test.suspended)
			s.w.timing.stuck = true
			s.rotate("2")
			s.c.advance(30 * time.Second)
			s.c.remove(db)
			s.w.updateSpec(func(spec *workloadSpec) { spec.replicas = 0 })
			s.c.advance(5 * time.Minute)
			s.expectPhase(v1alpha1.PhaseSucceeded, v1alpha1.PhaseNoLongerRequired)
			if message := s.c.objects.request(s.w.key).Status.Ready().Message; !strings.Contains(message, "immutable") {
				s.Errorf("the request ends with %q", message)
			}
		})
	}
}

func TestAPodWithoutANodeNeedsNoRestart(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.runSinglePod(0)
		s.w.timing.schedule = time.Hour
		s.replacePod(time.Minute)
		s.rotate("2")
		s.c.advance(2 * time.Hour)
		s.expectRestarts(0)
		s.expectFresh()
	})
}

func TestPodScheduledAfterAChangeNeedsNoRestart(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.runSinglePod(0)
		s.c.managers[0].stop()
		s.w.timing.schedule = time.Hour
		s.replacePod(time.Minute)
		s.rotate("2")
		s.c.advance(2 * time.Hour)
		s.startLeader()
		s.c.advance(time.Hour)
		s.expectRestarts(0)
	})
}

func TestAPodThatHasWaitedForItsSourceOrKeyNeedsNoRestart(t *testing.T) {
	for name, before := range map[string]map[string]string{"source": nil, "key": {"b": contentMark}} {
		t.Run(name, func(t *testing.T) {
			forEachKind(t, func(s *scenario) {
				if before != nil {
					s.c.write(cfg, before)
				}
				s.runSinglePod(3)
				s.c.write(cfg, map[string]string{"a": contentMark, "b": contentMark})
				s.c.advance(time.Hour)
				s.expectRestarts(0)
				s.expectPhase(v1alpha1.PhaseNoLongerRequired)
			})
		})
	}
}

func TestManualRestartReplacesAPodThatDoesNotRun(t *testing.T) {
	for name, breakPod := range map[string]func(*timing){
		"it has no node":        func(p *timing) { p.schedule = 24 * time.Hour },
		"it pulls its image":    func(p *timing) { p.pull = 24 * time.Hour },
		"it hangs in a hook":    func(p *timing) { p.postStart = 24 * time.Hour },
		"it does not get ready": func(p *timing) { p.startup = 24 * time.Hour },
	} {
		t.Run(name, func(t *testing.T) {
			forEachKind(t, func(s *scenario) {
				s.runSinglePod(0)
				breakPod(&s.w.timing)
				s.replacePod(time.Minute)
				s.w.timing = fastTiming
				s.w.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.now), RequestedBy: "alice"})
				s.c.advance(15 * time.Second)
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
		s.w.timing.stuck = true
		s.rotate("2")
		s.c.advance(59 * time.Second)
		s.expectPhase(v1alpha1.PhaseExecuting)
		s.c.advance(5 * time.Second)
		s.expectPhase(v1alpha1.PhaseFailed)
	})
}

func TestARestartEndsWithItsLastOldPod(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.runSinglePod(0)
		s.w.timing.stop = 70 * time.Second
		s.rotate("2")
		s.c.advance(70 * time.Second)
		s.expectPhase(v1alpha1.PhaseExecuting)
		s.c.advance(5 * time.Second)
		s.expectPhase(v1alpha1.PhaseSucceeded)
	})
}

// KICK reads only the second value, and cannot know which one the container has.
func TestAPodThatHasWaitedForAKeyWithTwoValuesIsRestarted(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.c.write(cfg, map[string]string{"b": contentMark})
		s.runSinglePod(3)
		s.c.managers[0].stop()
		s.c.startManager(time.Minute, 0)
		s.c.advance(time.Hour)
		s.c.write(cfg, map[string]string{"a": contentMark + "-1", "b": contentMark})
		s.c.write(cfg, map[string]string{"a": contentMark + "-2", "b": contentMark})
		s.c.advance(time.Hour)
		s.expectRestarts(1)
	})
}

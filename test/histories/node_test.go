package histories

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// These stories were seen on a real node. The judge checks each claim in them against what the containers have read.

// alone lets the workload of a scene run one Pod of a shape, under a leader.
func (s *scene) alone(shape int) {
	s.w.respec(func(spec *workloadSpec) { spec.replicas, spec.id.shape = 1, shape })
	s.lead()
	s.c.pass(time.Hour)
}

// replacePod deletes the only Pod, and lets some time pass.
func (s *scene) replacePod(then time.Duration) {
	s.w.deletePod(s.w.live()[0])
	s.w.resync()
	s.c.pass(then)
}

func (s *scene) suspend(suspended bool) {
	s.policy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = suspended })
}

// expectCure lets an hour pass, in which one restart has to bring all changes.
func (s *scene) expectCure() {
	s.Helper()
	s.c.pass(time.Hour)
	s.expectRestarts(1)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectCurrent()
}

func TestAChangeBetweenTheEnvironmentAndTheStartIsNotLost(t *testing.T) {
	inEveryKind(t, func(s *scene) {
		s.alone(0)
		s.w.pace.create = 3500 * time.Millisecond
		s.replacePod(0)
		s.rotate("2")
		s.expectCure()
	})
}

func TestAContainerThatRunsUnreportedGetsItsChange(t *testing.T) {
	s := newScene(t, v1alpha1.StatefulSet, 1)
	s.w.respec(func(spec *workloadSpec) { spec.onDelete = true })
	s.alone(0)
	s.w.pace.hook = 30 * time.Second
	s.replacePod(8 * time.Second)
	s.rotate("2")
	s.c.pass(time.Hour)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.replacePod(0)
	s.expectCure()
}

func TestAContainerThatRestartsAfterALongGracePeriodGetsNewFiles(t *testing.T) {
	inEveryKind(t, func(s *scene) {
		s.alone(2)
		s.suspend(true)
		s.w.pace.kill = 150 * time.Second
		p := s.w.live()[0]
		p.hang(p.containers[0])
		s.c.pass(10 * time.Second)
		s.rotate("2")
		s.c.pass(5 * time.Minute)
		s.suspend(false)
		s.expectCure()
	})
}

func TestASubPathThatWasMissingNeedsANewPod(t *testing.T) {
	inEveryKind(t, func(s *scene) {
		s.alone(9)
		s.suspend(true)
		s.c.write(mail, map[string]string{"a": contentMark})
		s.c.pass(5 * time.Minute)
		p := s.w.live()[0]
		p.crash(p.containers[0])
		s.c.pass(time.Minute)
		s.suspend(false)
		s.expectCure()
	})
}

func TestARecreatedImmutableSourceIsNamedAsAnException(t *testing.T) {
	s := newScene(t, v1alpha1.Deployment, 1)
	s.c.sealed[db] = true
	s.c.annotate(db, false)
	s.alone(0)
	s.rotate("2")
	s.c.pass(time.Hour)
	s.expectRestarts(1)
	if message := readyOf(&s.c.objects.request(s.w.key).Status).Message; !strings.Contains(message, "immutable") {
		s.Errorf("the request ends with %q", message)
	}
}

func TestAPodWithoutANodeNeedsNoRestart(t *testing.T) {
	inEveryKind(t, func(s *scene) {
		s.alone(0)
		s.w.pace.schedule = time.Hour
		s.replacePod(time.Minute)
		s.rotate("2")
		s.c.pass(2 * time.Hour)
		s.expectRestarts(0)
		s.expectCurrent()
	})
}

func TestAPodThatGetsItsNodeAfterAChangeNeedsNoRestart(t *testing.T) {
	inEveryKind(t, func(s *scene) {
		s.alone(0)
		s.c.managers[0].stop()
		s.w.pace.schedule = time.Hour
		s.replacePod(time.Minute)
		s.rotate("2")
		s.c.pass(2 * time.Hour)
		s.lead()
		s.c.pass(time.Hour)
		s.expectRestarts(0)
	})
}

func TestAPodThatHasWaitedForItsSourceOrKeyNeedsNoRestart(t *testing.T) {
	for name, before := range map[string]map[string]string{"source": nil, "key": {"b": contentMark}} {
		t.Run(name, func(t *testing.T) {
			inEveryKind(t, func(s *scene) {
				if before != nil {
					s.c.write(cfg, before)
				}
				s.alone(3)
				s.c.write(cfg, map[string]string{"a": contentMark, "b": contentMark})
				s.c.pass(time.Hour)
				s.expectRestarts(0)
				s.expectPhase(v1alpha1.PhaseNoLongerRequired)
			})
		})
	}
}

func TestARestartByHandReplacesAPodThatDoesNotRun(t *testing.T) {
	for name, ails := range map[string]func(*pace){
		"it has no node":        func(p *pace) { p.schedule = 24 * time.Hour },
		"it pulls its image":    func(p *pace) { p.pull = 24 * time.Hour },
		"it hangs in a hook":    func(p *pace) { p.hook = 24 * time.Hour },
		"it does not get ready": func(p *pace) { p.boot = 24 * time.Hour },
	} {
		t.Run(name, func(t *testing.T) {
			inEveryKind(t, func(s *scene) {
				s.alone(0)
				ails(&s.w.pace)
				s.replacePod(time.Minute)
				s.w.pace = brisk
				s.w.ask(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.now), RequestedBy: "alice"})
				s.c.pass(soon)
				s.expectRestarts(1)
				s.expectCure()
			})
		})
	}
}

func TestAStuckRestartFailsAtItsDeadline(t *testing.T) {
	inEveryKind(t, func(s *scene) {
		s.policy(func(p *v1alpha1.KickPolicySpec) {
			p.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: time.Minute}
		})
		s.alone(0)
		s.w.pace.stuck = true
		s.rotate("2")
		s.c.pass(59 * time.Second)
		s.expectPhase(v1alpha1.PhaseExecuting)
		s.c.pass(5 * time.Second)
		s.expectPhase(v1alpha1.PhaseFailed)
	})
}

func TestARestartEndsWithItsLastOldPod(t *testing.T) {
	inEveryKind(t, func(s *scene) {
		s.alone(0)
		s.w.pace.stop = 70 * time.Second
		s.rotate("2")
		s.c.pass(70 * time.Second)
		s.expectPhase(v1alpha1.PhaseExecuting)
		s.c.pass(5 * time.Second)
		s.expectPhase(v1alpha1.PhaseSucceeded)
	})
}

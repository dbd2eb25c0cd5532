package histories

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func (s *scene) expectStalled(reason, words string) {
	s.Helper()
	status := &s.c.objects.request(s.w.key).Status
	stalled := meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionStalled)
	if !stalled || reasonOf(status) != reason || !strings.Contains(readyOf(status).Message, words) {
		s.Fatalf("%s\nthe request is %s, want it stalled with %s and %q", s.j.story(), s.c.describeRequest(s.w), reason, words)
	}
}

func (s *scene) deployImage(missing bool) {
	s.w.bornFresh = false
	s.w.respec(func(spec *workloadSpec) { spec.id.image, spec.id.missing = spec.id.image+2, missing })
}

func TestACorrectionThatTheControllerCannotDeliverNamesThePodToDelete(t *testing.T) {
	for name, s := range map[string]*scene{"StatefulSet": newScene(t, v1alpha1.StatefulSet, 1), "Rollout": newRolloutScene(t)} {
		t.Run(name, func(t *testing.T) {
			s.T = t
			s.lead()
			s.rotate("2" + string(unready))
			s.c.pass(30 * time.Second)
			s.rotate("3")
			s.c.pass(3 * time.Minute)
			live := s.w.live()
			broken := live[len(live)-1]
			s.expectStalled(v1alpha1.ReasonRolloutBlocked, broken.name)
			s.w.deletePod(broken)
			s.c.pass(3 * time.Minute)
			s.expectPhase(v1alpha1.PhaseSucceeded)
			s.expectCurrent()
		})
	}
}

func TestAMissingImageStallsTheChangeThatCameWithIt(t *testing.T) {
	for name, after := range map[string]time.Duration{"with the deploy": 0, "during KICK's restart": time.Second} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, v1alpha1.Deployment, 1)
			s.lead()
			s.c.pass(time.Minute)
			s.w.pace.boot = 10 * time.Second
			if s.rotate("2"); after > 0 {
				s.c.pass(after)
			}
			s.deployImage(true)
			s.c.pass(2 * time.Minute)
			s.expectStalled(v1alpha1.ReasonRolloutBlocked, "ImagePullBackOff")
			s.deployImage(false)
			s.c.pass(2 * time.Minute)
			s.expectPhase(v1alpha1.PhaseSucceeded, v1alpha1.PhaseNoLongerRequired)
			s.expectCurrent()
		})
	}
}

func TestACanaryThatCannotStartFailsItsRelease(t *testing.T) {
	s := newRolloutScene(t)
	s.lead()
	s.c.pass(time.Minute)
	s.deployImage(true)
	s.c.write(db, map[string]string{"a": contentMark + "-2"})
	s.c.pass(2 * time.Minute)
	s.expectStalled(v1alpha1.ReasonRolloutBlocked, "ImagePullBackOff")
	s.c.pass(time.Hour)
	s.expectStalled(v1alpha1.ReasonReleaseFailed, "release again")
	s.expectRestarts(0)
}

// The rollback returns to the revision of KICK's restart, which is ten minutes old by then.
func TestARollbackDuringARestartGetsAWholeDeadline(t *testing.T) {
	s := newScene(t, v1alpha1.StatefulSet, 1)
	s.lead()
	s.rotate("2" + string(unready))
	s.c.pass(time.Minute)
	restarted := s.w.spec.id
	s.deployImage(false)
	s.c.pass(10 * time.Minute)
	s.w.respec(func(spec *workloadSpec) { spec.id = restarted })
	s.c.pass(14 * time.Minute)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.c.pass(2 * time.Minute)
	s.expectPhase(v1alpha1.PhaseFailed)
}

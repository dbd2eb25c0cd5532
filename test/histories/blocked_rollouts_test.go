package histories

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func (s *scenario) expectStalled(reason, text string) {
	s.Helper()
	status := &s.c.objects.request(s.w.key).Status
	stalled := meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionStalled)
	if !stalled || reasonOf(status) != reason || !strings.Contains(status.Ready().Message, text) {
		s.Fatalf("%s\nthe request is %s, want it stalled with %s and %q", s.c.recentLog(), s.c.describeRequest(s.w), reason, text)
	}
}

func (s *scenario) deployImage(missing bool) {
	s.w.updateSpec(func(spec *workloadSpec) {
		spec.id.image += 2
		spec.id.imageMissing = missing
	})
}

func TestFixThatTheControllerCannotDeliverNamesThePodToDelete(t *testing.T) {
	for name, s := range map[string]*scenario{"StatefulSet": newScenario(t, v1alpha1.StatefulSet, 1), "Rollout": newArgoScenario(t)} {
		t.Run(name, func(t *testing.T) {
			s.T = t
			s.startLeader()
			s.rotate("2" + string(staysNotReady))
			s.c.advance(30 * time.Second)
			s.rotate("3")
			s.c.advance(3 * time.Minute)
			live := s.w.live()
			broken := live[len(live)-1]
			s.expectStalled(v1alpha1.ReasonRolloutBlocked, broken.name)
			s.w.deletePod(broken)
			s.c.advance(3 * time.Minute)
			s.expectPhase(v1alpha1.PhaseSucceeded)
			s.expectFresh()
		})
	}
}

func TestAMissingImageStallsTheChangeThatCameWithIt(t *testing.T) {
	for name, after := range map[string]time.Duration{"with the deploy": 0, "during KICK's restart": time.Second} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			s.startLeader()
			s.c.advance(time.Minute)
			s.w.timing.startup = 10 * time.Second
			s.rotate("2")
			if after > 0 {
				s.c.advance(after)
			}
			s.deployImage(true)
			s.c.advance(2 * time.Minute)
			s.expectStalled(v1alpha1.ReasonRolloutBlocked, "ImagePullBackOff")
			s.deployImage(false)
			s.c.advance(2 * time.Minute)
			s.expectPhase(v1alpha1.PhaseSucceeded, v1alpha1.PhaseNoLongerRequired)
			s.expectFresh()
		})
	}
}

func TestAStuckDeployThatWouldDeliverAChangeStallsItsRequest(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.stopLeaderAfterFirstRead()
	s.rotate("2")
	s.c.advance(2 * time.Second)
	s.w.timing.startup = 2 * time.Hour
	s.deployImage(false)
	s.startLeader()
	s.c.advance(time.Minute)
	s.expectPhase(v1alpha1.PhaseWaitingForRollout)
	s.c.advance(time.Hour)
	s.expectStalled(v1alpha1.ReasonRolloutBlocked, "its Pods already have the change")
	s.w.timing.startup = time.Second
	s.deployImage(false)
	s.c.advance(time.Hour)
	s.expectRestarts(0)
	s.expectPhase(v1alpha1.PhaseNoLongerRequired)
	s.expectFresh()
}

func TestACanaryThatCannotStartFailsItsRelease(t *testing.T) {
	s := newArgoScenario(t)
	s.startLeader()
	s.c.advance(time.Minute)
	s.deployImage(true)
	s.c.write(db, map[string]string{"a": contentMark + "-2"})
	s.c.advance(2 * time.Minute)
	s.expectStalled(v1alpha1.ReasonRolloutBlocked, "ImagePullBackOff")
	s.c.advance(time.Hour)
	s.expectStalled(v1alpha1.ReasonReleaseFailed, "release again")
	s.expectRestarts(0)
}

// The rollback returns to the revision of KICK's restart, which is ten minutes old by then.
func TestARollbackDuringARestartGetsAWholeDeadline(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.startLeader()
	s.rotate("2" + string(staysNotReady))
	s.c.advance(time.Minute)
	restarted := s.w.spec.id
	s.deployImage(false)
	s.c.advance(10 * time.Minute)
	s.w.updateSpec(func(spec *workloadSpec) { spec.id = restarted })
	s.c.advance(14 * time.Minute)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.c.advance(2 * time.Minute)
	s.expectPhase(v1alpha1.PhaseFailed)
}

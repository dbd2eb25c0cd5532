package histories

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

func (s *scenario) expectStalled(reason, text string) {
	s.Helper()
	status := &s.c.Objects.Request(s.w.Key).Status
	stalled := meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionStalled)
	if !stalled || simulator.ReasonOf(status) != reason || !strings.Contains(status.Ready().Message, text) {
		s.Fatalf("%s\nthe request is %s, want it stalled with %s and %q", s.c.RecentLog(), s.c.DescribeRequest(s.w), reason, text)
	}
}

func (s *scenario) deployImage(missing bool) {
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) {
		spec.ID.Image += 2
		spec.ID.ImageMissing = missing
	})
}

func TestFixThatTheControllerCannotDeliverNamesThePodToDelete(t *testing.T) {
	for name, s := range map[string]*scenario{"StatefulSet": newScenario(t, v1alpha1.StatefulSet, 1), "Rollout": newArgoScenario(t)} {
		t.Run(name, func(t *testing.T) {
			s.T = t
			s.startLeader()
			s.rotate("2" + string(simulator.StaysNotReady))
			s.c.Advance(30 * time.Second)
			s.rotate("3")
			s.c.Advance(3 * time.Minute)
			live := s.w.Live()
			broken := live[len(live)-1]
			s.expectStalled(v1alpha1.ReasonRolloutBlocked, broken.Name)
			s.w.DeletePod(broken)
			s.c.Advance(3 * time.Minute)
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
			s.c.Advance(time.Minute)
			s.w.Timing.Startup = 10 * time.Second
			s.rotate("2")
			if after > 0 {
				s.c.Advance(after)
			}
			s.deployImage(true)
			s.c.Advance(2 * time.Minute)
			s.expectStalled(v1alpha1.ReasonRolloutBlocked, "ImagePullBackOff")
			s.deployImage(false)
			s.c.Advance(2 * time.Minute)
			s.expectPhase(v1alpha1.PhaseSucceeded, v1alpha1.PhaseNoLongerRequired)
			s.expectFresh()
		})
	}
}

func TestAStuckDeployThatWouldDeliverAChangeStallsItsRequest(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.stopLeaderAfterFirstRead()
	s.rotate("2")
	s.c.Advance(2 * time.Second)
	s.w.Timing.Startup = 2 * time.Hour
	s.deployImage(false)
	s.startLeader()
	s.c.Advance(time.Minute)
	s.expectPhase(v1alpha1.PhaseWaitingForRollout)
	s.c.Advance(time.Hour)
	s.expectStalled(v1alpha1.ReasonRolloutBlocked, "its Pods already have the change")
	s.w.Timing.Startup = time.Second
	s.deployImage(false)
	s.c.Advance(time.Hour)
	s.expectRestarts(0)
	s.expectPhase(v1alpha1.PhaseNoLongerRequired)
	s.expectFresh()
}

func TestACanaryThatCannotStartFailsItsRelease(t *testing.T) {
	s := newArgoScenario(t)
	s.startLeader()
	s.c.Advance(time.Minute)
	s.deployImage(true)
	s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-2"})
	s.c.Advance(2 * time.Minute)
	s.expectStalled(v1alpha1.ReasonRolloutBlocked, "ImagePullBackOff")
	s.c.Advance(time.Hour)
	s.expectStalled(v1alpha1.ReasonReleaseFailed, "release again")
	s.expectRestarts(0)
}

// The rollback returns to the revision of KICK's restart, which is ten minutes old by then.
func TestARollbackDuringARestartGetsAWholeDeadline(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.startLeader()
	s.rotate("2" + string(simulator.StaysNotReady))
	s.c.Advance(time.Minute)
	restarted := s.w.Spec.ID
	s.deployImage(false)
	s.c.Advance(10 * time.Minute)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID = restarted })
	s.c.Advance(14 * time.Minute)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.c.Advance(2 * time.Minute)
	s.expectPhase(v1alpha1.PhaseFailed)
}

package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

func newArgoScenario(t *testing.T) *scenario {
	s := newScenario(t, v1alpha1.ArgoRollout, 1)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Discovery.Kinds = simulator.AllKinds })
	return s
}

// The canary reads only the ConfigMap, and the stable Pods only the Secret.
func TestAPausedReleaseIsRestartedForTheSourcesOfBothRevisions(t *testing.T) {
	s := newArgoScenario(t)
	s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark})
	s.c.Advance(time.Minute)
	s.startLeader()
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = 6 })
	s.c.Advance(time.Minute)
	s.rotate("2")
	s.c.Advance(time.Minute)
	s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark + "-2"})
	s.c.Advance(time.Minute)
	s.expectRestarts(2)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectFresh()
	if s.w.RunningRevisions() != 2 || s.w.Argo.Phase != simulator.PausedAtCanary {
		t.Errorf("the release is %s, with %d revisions", s.w.Argo.Phase, s.w.RunningRevisions())
	}
}

func TestScheduledRestartDoesNotHideAStaleArgoRollout(t *testing.T) {
	s := newArgoScenario(t)
	s.c.Create(v1alpha1.Deployment, "neighbour", simulator.WorkloadSpec{}, simulator.FastTiming) // KICK reads the Secret for this Deployment.
	s.w.Labels = nil
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Discovery.WorkloadSelector.MatchLabels = map[string]string{"app": "web"}
	})
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Stamp = "2100-01-01T00:00:00Z" })
	s.startLeader()
	s.rotate("2")
	s.c.Advance(time.Minute)
	s.w.Labels = map[string]string{"app": "web"}
	s.w.Store()
	s.c.Advance(time.Minute)
	s.expectRestarts(1)
	s.expectFresh()
}

// The request is still waiting for the old Pods to terminate when the release and the next change happen.
func TestSecondRestartOfAnArgoRolloutWaitsForItsRelease(t *testing.T) {
	s := newArgoScenario(t)
	s.startLeader()
	s.w.Timing.Stop = 25 * time.Second
	s.rotate("2")
	s.c.Advance(10 * time.Second)
	s.w.Timing.Controller = 5 * time.Second
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Image++ })
	s.rotate("3")
	s.c.Advance(time.Second)
	s.expectPhase(v1alpha1.PhaseWaitingForRollout)
	s.c.Advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseWaitingForGate)
	s.w.SetReleasePhase(simulator.Promoted)
	s.c.Advance(time.Hour)
	s.expectRestarts(1)
	s.expectFresh()
}

func TestAChangeThatHasLongWaitedIsNotLeftToARelease(t *testing.T) {
	s := newArgoScenario(t)
	s.startLeader()
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = true })
	s.rotate("2")
	s.c.Advance(time.Hour)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Image++ })
	s.c.Advance(time.Minute)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = false })
	s.c.Advance(time.Minute)
	s.expectRestarts(1)
	s.expectFresh()
}

// The status of the Rollout goes back and forth between four and five available Pods.
func TestEachEvictionCountsAsProgress(t *testing.T) {
	s := newArgoScenario(t)
	s.startLeader()
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Replicas = 5 })
	s.c.Advance(time.Minute)
	s.w.Timing.Startup = 10 * time.Minute
	s.rotate("2")
	s.c.Advance(45 * time.Minute)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.c.Advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

// All stable Pods are deleted and replaced after the new image is applied, and before its Secret is.
func TestStablePodsFromTheFirstSecondsOfAReleaseStay(t *testing.T) {
	s := newArgoScenario(t)
	s.startLeader()
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: simulator.DefaultQuiet}
	})
	s.c.Advance(time.Minute)
	stable := s.w.Live()
	s.deployImage(false)
	s.c.Advance(time.Second)
	for _, p := range stable {
		s.w.DeletePod(p)
	}
	s.w.Resync()
	s.c.Advance(time.Second)
	s.rotate("2")
	s.c.Advance(time.Hour)
	s.expectRestarts(0)
	s.expectPhase(v1alpha1.PhaseWaitingForGate)
}

package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func newArgoScenario(t *testing.T) *scenario {
	s := newScenario(t, v1alpha1.ArgoRollout, 1)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Discovery.Kinds = allKinds })
	return s
}

// The canary reads only the ConfigMap, and the stable Pods only the Secret.
func TestAPausedReleaseIsRestartedForTheSourcesOfBothRevisions(t *testing.T) {
	s := newArgoScenario(t)
	s.c.write(cfg, map[string]string{"a": contentMark})
	s.c.advance(time.Minute)
	s.startLeader()
	s.w.updateSpec(func(spec *workloadSpec) { spec.id.layout = 6 })
	s.c.advance(time.Minute)
	s.rotate("2")
	s.c.advance(time.Minute)
	s.c.write(cfg, map[string]string{"a": contentMark + "-2"})
	s.c.advance(time.Minute)
	s.expectRestarts(2)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectFresh()
	if len(s.w.activeRevisions()) != 2 || s.w.argo.phase != pausedAtCanary {
		t.Errorf("the release is %s, with %d revisions", s.w.argo.phase, len(s.w.activeRevisions()))
	}
}

func TestScheduledRestartDoesNotHideAStaleArgoRollout(t *testing.T) {
	s := newArgoScenario(t)
	s.c.create(v1alpha1.Deployment, "neighbour", workloadSpec{}, fastTiming) // KICK reads the Secret for this Deployment.
	s.w.labels = nil
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Discovery.WorkloadSelector.MatchLabels = map[string]string{"app": "web"}
	})
	s.w.updateSpec(func(spec *workloadSpec) { spec.id.stamp = "2100-01-01T00:00:00Z" })
	s.startLeader()
	s.rotate("2")
	s.c.advance(time.Minute)
	s.w.labels = map[string]string{"app": "web"}
	s.w.store()
	s.c.advance(time.Minute)
	s.expectRestarts(1)
	s.expectFresh()
}

// The request is still waiting for the old Pods to terminate when the release and the next change happen.
func TestSecondRestartOfAnArgoRolloutWaitsForItsRelease(t *testing.T) {
	s := newArgoScenario(t)
	s.startLeader()
	s.w.timing.stop = 25 * time.Second
	s.rotate("2")
	s.c.advance(10 * time.Second)
	s.w.timing.controller = 5 * time.Second
	s.w.updateSpec(func(spec *workloadSpec) { spec.id.image++ })
	s.rotate("3")
	s.c.advance(time.Second)
	s.expectPhase(v1alpha1.PhaseWaitingForRollout)
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseWaitingForGate)
	s.w.setReleasePhase(promoted)
	s.c.advance(time.Hour)
	s.expectRestarts(1)
	s.expectFresh()
}

func TestAChangeThatHasLongWaitedIsNotLeftToARelease(t *testing.T) {
	s := newArgoScenario(t)
	s.startLeader()
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = true })
	s.rotate("2")
	s.c.advance(time.Hour)
	s.w.updateSpec(func(spec *workloadSpec) { spec.id.image++ })
	s.c.advance(time.Minute)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = false })
	s.c.advance(time.Minute)
	s.expectRestarts(1)
	s.expectFresh()
}

// The status of the Rollout goes back and forth between four and five available Pods.
func TestEachEvictionCountsAsProgress(t *testing.T) {
	s := newArgoScenario(t)
	s.startLeader()
	s.w.updateSpec(func(spec *workloadSpec) { spec.replicas = 5 })
	s.c.advance(time.Minute)
	s.w.timing.startup = 10 * time.Minute
	s.rotate("2")
	s.c.advance(45 * time.Minute)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

// All stable Pods are deleted and replaced after the new image is applied, and before its Secret is.
func TestStablePodsFromTheFirstSecondsOfAReleaseStay(t *testing.T) {
	s := newArgoScenario(t)
	s.startLeader()
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: defaultQuiet} })
	s.c.advance(time.Minute)
	stable := s.w.live()
	s.deployImage(false)
	s.c.advance(time.Second)
	for _, p := range stable {
		s.w.deletePod(p)
	}
	s.w.resync()
	s.c.advance(time.Second)
	s.rotate("2")
	s.c.advance(time.Hour)
	s.expectRestarts(0)
	s.expectPhase(v1alpha1.PhaseWaitingForGate)
}

package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func newRolloutScene(t *testing.T) *scene {
	s := newScene(t, v1alpha1.ArgoRollout, 1)
	s.policy(func(p *v1alpha1.KickPolicySpec) { p.Discovery.Kinds = withRollouts })
	return s
}

// The canary reads only the ConfigMap, and the stable Pods only the Secret.
func TestAPausedReleaseIsRestartedForTheSourcesOfBothRevisions(t *testing.T) {
	s := newRolloutScene(t)
	s.c.write(cfg, map[string]string{"a": contentMark})
	s.c.pass(time.Minute)
	s.lead()
	s.w.respec(func(spec *workloadSpec) { spec.id.shape = 6 })
	s.c.pass(time.Minute)
	s.rotate("2")
	s.c.pass(time.Minute)
	s.c.write(cfg, map[string]string{"a": contentMark + "-2"})
	s.c.pass(time.Minute)
	s.expectRestarts(2)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectCurrent()
	if len(s.w.running()) != 2 || s.w.argo.release != pausedAtCanary {
		t.Errorf("the release is %s, with %d revisions", s.w.argo.release, len(s.w.running()))
	}
}

func TestAScheduledRestartDoesNotHideAStaleRollout(t *testing.T) {
	s := newRolloutScene(t)
	s.c.create(workloadKey{v1alpha1.Deployment, "neighbour"}, workloadSpec{}, brisk) // KICK reads the Secret for this one.
	s.w.labels = nil
	s.policy(func(p *v1alpha1.KickPolicySpec) {
		p.Discovery.WorkloadSelector.MatchLabels = map[string]string{"app": "web"}
	})
	s.w.respec(func(spec *workloadSpec) { spec.id.stamp = "2100-01-01T00:00:00Z" })
	s.lead()
	s.rotate("2")
	s.c.pass(time.Minute)
	s.w.labels = map[string]string{"app": "web"}
	s.w.moved()
	s.c.pass(time.Minute)
	s.expectRestarts(1)
	s.expectCurrent()
}

// The request still waits for the old Pods to shut down when the release and the next change come.
func TestASecondRestartOfARolloutWaitsForItsRelease(t *testing.T) {
	s := newRolloutScene(t)
	s.lead()
	s.w.pace.stop = 25 * time.Second
	s.rotate("2")
	s.c.pass(10 * time.Second)
	s.w.pace.controller = 5 * time.Second
	s.w.respec(func(spec *workloadSpec) { spec.id.image++ })
	s.rotate("3")
	s.c.pass(time.Second)
	s.expectPhase(v1alpha1.PhaseWaitingForRollout)
	s.c.pass(time.Hour)
	s.expectPhase(v1alpha1.PhaseWaitingForGate)
	s.w.steer(promoted)
	s.c.pass(time.Hour)
	s.expectRestarts(1)
	s.expectCurrent()
}

func TestAChangeThatHasLongWaitedIsNotLeftToARelease(t *testing.T) {
	s := newRolloutScene(t)
	s.lead()
	s.policy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = true })
	s.rotate("2")
	s.c.pass(time.Hour)
	s.w.respec(func(spec *workloadSpec) { spec.id.image++ })
	s.c.pass(time.Minute)
	s.policy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = false })
	s.c.pass(time.Minute)
	s.expectRestarts(1)
	s.expectCurrent()
}

// The status of the Rollout goes back and forth between four and five available Pods.
func TestEachEvictionCountsAsProgress(t *testing.T) {
	s := newRolloutScene(t)
	s.lead()
	s.w.respec(func(spec *workloadSpec) { spec.replicas = 5 })
	s.c.pass(time.Minute)
	s.w.pace.boot = 10 * time.Minute
	s.rotate("2")
	s.c.pass(45 * time.Minute)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.c.pass(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

// All stable Pods are lost and replaced between the new image and its Secret.
func TestStablePodsFromTheFirstSecondsOfAReleaseStay(t *testing.T) {
	s := newRolloutScene(t)
	s.lead()
	s.policy(func(p *v1alpha1.KickPolicySpec) { p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: defaultQuiet} })
	s.c.pass(time.Minute)
	stable := s.w.live()
	s.deployImage(false)
	s.c.pass(time.Second)
	for _, p := range stable {
		s.w.deletePod(p)
	}
	s.w.resync()
	s.c.pass(time.Second)
	s.rotate("2")
	s.c.pass(time.Hour)
	s.expectRestarts(0)
	s.expectPhase(v1alpha1.PhaseWaitingForGate)
}

//go:build cluster

package rollouts

import (
	"context"
	"testing"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/argo"
)

// withWorkloadRef is the Rollout web, which runs the template of a Deployment by workloadRef.
func withWorkloadRef(d *appsv1.Deployment) *argo.Rollout {
	r := argo.Referring(d, 2)
	r.SetName("web")
	return r
}

// templateOnly waits until the request of the Deployment base points to the Rollout.
func (s *scenario) templateOnly() {
	s.t.Helper()
	s.Expect(s.waitForPhase("deployment/base", v1alpha1.PhaseNoLongerRequired, v1alpha1.ReasonTemplateOnly)).To(MatchRegexp(`(?i)rollout.web`))
}

// ownPodsStale waits until the request of the Deployment base points to explain, which names the fix for its own Pods.
func (s *scenario) ownPodsStale() {
	s.t.Helper()
	s.Expect(s.waitForPhase("deployment/base", v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonOwnPodsStale)).
		To(ContainSubstring("kubectl kick explain deployment/base -n " + s.namespace))
	s.Expect(s.kick("explain", "deployment/base")).To(ContainSubstring("kubectl scale deployment/base -n " + s.namespace + " --replicas=0"))
}

func TestArgoRestartsByWorkloadRefAndWritesNoTemplate(t *testing.T) {
	s := newScenario(t)
	d := holdPods(s.deployment("base", "db"))
	d.Spec.Replicas = ptr.To[int32](0)
	r := withWorkloadRef(d)
	s.create(d, r)
	old := s.started(r, 2)
	s.status(r, "phase", "Healthy")
	s.adopt(s.policy())
	before := s.release(r)

	s.rewrite("db")
	s.keepsWaiting("deployment/base", "restarting|Executing")
	s.templateOnly()
	s.succeedsAsPodsStart(web, r)
	s.restartsOnce(r, old)
	s.waitSucceeds("deployment/base")
	s.Expect(s.release(r)).To(Equal(before))
}

func TestArgoLeavesTheRunningDeploymentOfAWorkloadRefAlone(t *testing.T) {
	s := newScenario(t)
	d := s.deployment("base", "db")
	r := withWorkloadRef(d)
	s.create(d)
	own := s.serving(d, 2)
	old := s.running(r)
	s.adopt(s.policy())
	before := s.release(r)
	s.rewrite("db")
	s.restartsOnce(r, old)
	s.ownPodsStale()
	s.Expect(s.release(r)).To(Equal(before))
	s.Expect(argo.Names(s.pods(d))).To(Equal(argo.Names(own)))
}

// expectUnverified changes the Secret behind a workloadRef, under a policy that does not ask for Rollouts.
func (s *scenario) expectUnverified(replicas int32) {
	s.t.Helper()
	d := s.deployment("base", "db")
	d.Spec.Replicas = &replicas
	r := withWorkloadRef(d)
	s.create(d)
	s.serving(d, int(replicas))
	old := s.running(r)
	policy := s.policy()
	policy.Spec.Discovery.Kinds = nil
	s.create(policy)
	s.templateOnly() // KICK needs up to half a minute to notice a CRD that another scenario has just installed.
	before := s.release(r)
	s.rewrite("db")
	s.untouched(r, old)
	if replicas > 0 {
		s.ownPodsStale()
	} else {
		s.templateOnly()
	}
	s.Expect(s.waitFails("deployment/base")).To(MatchRegexp(`(?i)rollout.web`))
	s.Expect(s.kick("explain", "deployment/base")).To(MatchRegexp(`(?i)rollout.web`))
	s.Expect(s.release(r)).To(Equal(before))
}

func TestArgoWorkloadRefWithoutAPolicyForRollouts(t *testing.T) {
	t.Parallel()
	t.Run("at zero", func(t *testing.T) { newScenario(t).expectUnverified(0) })
	t.Run("with Pods of its own", func(t *testing.T) { newScenario(t).expectUnverified(2) })
}

func TestArgoWorkloadRefWithoutTheChartValue(t *testing.T) {
	s := newSerialScenario(t)
	s.redeploy(t.Context(), false)
	t.Cleanup(func() { s.redeploy(context.Background(), true) })
	s.expectUnverified(2)
}

// redeploy sets the chart value for Rollouts, and waits until the replicas from before are gone.
func (s *scenario) redeploy(ctx context.Context, enabled bool) {
	s.t.Helper()
	s.Expect(deployKick(ctx, enabled)).To(Succeed())
	s.Eventually(s.managers).Should(HaveLen(2))
}

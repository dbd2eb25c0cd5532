//go:build cluster

package integration

import (
	"context"
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/argo"
)

// waitForIntegrations waits until a policy gives the reason for its integrations, and checks that it is still ready.
func waitForIntegrations(ctx context.Context, policy *v1alpha1.KickPolicy, reason, says string) {
	GinkgoHelper()
	Eventually(func(g Gomega) {
		refresh(ctx, policy)
		g.Expect(meta.FindStatusCondition(policy.Status.Conditions, v1alpha1.ConditionIntegrationsAvailable)).To(
			And(Not(BeNil()), HaveField("Reason", reason), HaveField("Message", ContainSubstring(says))))
	}).WithContext(ctx).Should(Succeed())
	Expect(meta.IsStatusConditionTrue(policy.Status.Conditions, v1alpha1.ConditionReady)).To(BeTrue())
}

var _ = Describe("A policy that asks for Rollouts", func() {
	It("names a missing CRD and a missing permission, and manages its other kinds meanwhile", longSpec, func(ctx SpecContext) {
		removeGitOps(ctx, "rollouts")
		configureKick(ctx, "argoRollouts.enabled=false")
		DeferCleanup(func(ctx SpecContext) { configureKick(ctx, "argoRollouts.enabled=true") }, NodeTimeout(pollTimeout))
		scaleKick(ctx, 0) // An open watch outlives its permission.
		scaleKick(ctx, 2)
		namespace := newNamespace(ctx)
		policy := argoRolloutPolicy(namespace)
		create(ctx, policy)
		waitForIntegrations(ctx, policy, v1alpha1.ReasonNotInstalled, "install Argo Rollouts")

		installGitOps(ctx, "rollouts")
		waitForIntegrations(ctx, policy, v1alpha1.ReasonRightsMissing, "argoRollouts.enabled")
		findings, _, err := kick(ctx, "doctor")
		Expect(err).To(HaveOccurred())
		Expect(findings).To(And(ContainSubstring("permission to patch rollouts.argoproj.io"), ContainSubstring("argoRollouts.enabled")))
		barrier(ctx, namespace)

		configureKick(ctx, "argoRollouts.enabled=true")
		waitForIntegrations(ctx, policy, v1alpha1.ReasonAvailable, "Argo Rollouts")
	}, NodeTimeout(pollTimeout*4))

	It("redirects a restartAt, and leaves the Rollout as it was", func(ctx SpecContext) {
		installGitOps(ctx, "rollouts")
		namespace := newNamespace(ctx)
		d := deployment(namespace, "web")
		policy := argoRolloutPolicy(namespace)
		policy.Spec.Guard = v1alpha1.GuardRedirect
		policy.Spec.Schedule, _ = nextNight()
		r := newFakeArgoRollout(ctx, argo.Referring(d, 2), d)
		create(ctx, d, policy)
		restartAt := func(at time.Time) client.Patch {
			return client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec": {"restartAt": %q}}`, at.Format(time.RFC3339)))
		}
		Eventually(func() error {
			return k8s.Patch(ctx, copyOf(r.Rollout), restartAt(time.Now().Add(time.Hour)), client.DryRunAll)
		}).
			WithContext(ctx).MustPassRepeatedly(4).Should(MatchError(ContainSubstring("in the future")))

		Expect(as("alice").Patch(ctx, copyOf(r.Rollout), restartAt(time.Now()), client.FieldOwner("button"))).To(Succeed())
		Expect(redirectedUser(ctx, r.Rollout)).To(Equal("alice"))
		Expect(argo.Spec(r.Rollout)).NotTo(Or(HaveKey("restartAt"), HaveKey("template")))
		Expect(r.GetManagedFields()).NotTo(ContainElement(HaveField("Manager", "button")))

		By("refusing restartedAt on the Deployment, which a redirected restart would not restart")
		Eventually(func() error { return k8s.Patch(ctx, copyOf(d), restartPatch("by hand"), client.DryRunAll) }).
			WithContext(ctx).Should(MatchError(HaveSuffix("kubectl kick restart rollout/web -n " + namespace)))
	}, NodeTimeout(pollTimeout*3))
})

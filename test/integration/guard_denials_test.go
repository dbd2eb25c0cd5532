//go:build cluster

package integration

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var _ = Describe("A refused restart", coreSpec, func() {
	It("is predicted by preview, and leaves an event for each user", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web")
		policy := policyForLabel(namespace, "web")
		create(ctx, w)
		rolloutRestart(ctx, w)
		Expect(pluginOutput(ctx, "preview", "-f", manifest(policy.DeepCopy()))).To(ContainSubstring("set spec.guard: Redirect"))
		create(ctx, policy)
		applyGuardPolicy(ctx, w)
		redeploy := client.RawPatch(types.MergePatchType,
			[]byte(`{"spec": {"template": {"metadata": {"annotations": {"cattle.io/timestamp": "2026-08-06T12:00:00Z"}}}}}`))
		Expect(as("dora").Patch(ctx, copyOf(w), restartPatch("dry"), client.DryRunAll)).NotTo(Succeed())
		Expect(as("alice").Patch(ctx, copyOf(w), restartPatch("now"))).NotTo(Succeed())
		Expect(as("rita").Patch(ctx, copyOf(w), redeploy)).To(MatchError(ContainSubstring("Redeploy, set guard: Redirect")))
		for tool, annotations := range map[string]string{
			"OpenShift's console": `{"openshift.openshift.io/restartedAt": "2026-08-06T12:00:00.123Z"}`,
			"Aptakube":            `{"aptakube.com/restartedAt": "2026-08-06T12:00:00.123456+00:00"}`,
			"Rancher":             `{"aptakube.com/restartedAt": "1", "cattle.io/timestamp": "1"}`,
		} {
			click := client.RawPatch(types.MergePatchType, []byte(`{"spec": {"template": {"metadata": {"annotations": `+annotations+`}}}}`))
			Expect(as("dora").Patch(ctx, copyOf(w), click, client.DryRunAll)).To(MatchError(ContainSubstring(tool)))
		}
		Eventually(func() (string, error) { return bed.Kubectl(ctx, "describe", "deployment/web", "-n", namespace) }).WithContext(ctx).Should(And(
			MatchRegexp(`Warning +RestartRefused .*by alice: .*kubectl kick restart`), ContainSubstring("by rita"), Not(ContainSubstring("by dora"))))
	}, NodeTimeout(pollTimeout*3))
})

var _ = Describe("A cluster policy without discovery", func() {
	It("says that it restarts nothing, and whose guard setting it overrides", func(ctx SpecContext) {
		namespace := labelStage(ctx, newNamespace(ctx), "idle")
		create(ctx, deployment(namespace, "web"))
		idle := applyClusterPolicy(ctx, clusterPolicy("idle", func(*v1alpha1.ClusterKickPolicySpec) {}))
		Expect(idle.Status.Conditions).To(ContainElement(And(HaveField("Type", v1alpha1.ConditionSelectorsMatch),
			HaveField("Status", BeEquivalentTo("False")), HaveField("Message", HavePrefix("spec.discovery: not set")))))
		team := selectAllPolicy(namespace)
		team.Spec.Guard = v1alpha1.GuardWarn
		create(ctx, team)
		Expect(pluginOutput(ctx, "preview", "-f", manifest(clusterPolicy("idle", func(*v1alpha1.ClusterKickPolicySpec) {})))).To(And(
			ContainSubstring("add discovery"), ContainSubstring("overrides Warn of KickPolicy")))
	}, NodeTimeout(pollTimeout*3))
})

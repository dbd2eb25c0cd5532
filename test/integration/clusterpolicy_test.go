//go:build cluster

package integration

import (
	"context"
	"errors"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// clusterPolicy is a cluster policy that acts at once. It selects the namespaces whose label stage is its name.
func clusterPolicy(name string, edit func(*v1alpha1.ClusterKickPolicySpec)) *v1alpha1.ClusterKickPolicy {
	p := &v1alpha1.ClusterKickPolicy{Name: name, Spec: v1alpha1.ClusterKickPolicySpec{
		NamespaceSelector: metav1.LabelSelector{MatchLabels: map[string]string{"stage": name}}, Restart: selectAllPolicy("").Spec.Restart,
	}}
	edit(&p.Spec)
	return p
}

// applyClusterPolicy creates a cluster policy for one spec, and waits until KICK has seen it.
func applyClusterPolicy(ctx context.Context, p *v1alpha1.ClusterKickPolicy) *v1alpha1.ClusterKickPolicy {
	GinkgoHelper()
	create(ctx, p)
	DeferCleanup(func(ctx context.Context) { Expect(client.IgnoreNotFound(k8s.Delete(ctx, p))).To(Succeed()) })
	Eventually(func() int64 { refresh(ctx, p); return p.Status.ObservedGeneration }).WithContext(ctx).Should(Equal(p.Generation))
	return p
}

func labelStage(ctx context.Context, namespace, stage string) string {
	GinkgoHelper()
	change(ctx, &corev1.Namespace{Name: namespace}, func(n *corev1.Namespace) { n.Labels["stage"] = stage })
	return namespace
}

func managing(spec *v1alpha1.ClusterKickPolicySpec) { spec.Discovery = &v1alpha1.Discovery{} }

func frozen(spec *v1alpha1.ClusterKickPolicySpec) {
	day := func(n int) string { return time.Now().AddDate(0, 0, n).Format(time.DateOnly) }
	spec.Schedule = windows(v1alpha1.Window{Kind: v1alpha1.WindowDeny, From: day(-2), Until: day(10), TimeZone: "Europe/Berlin"})
}

var _ = Describe("A ClusterKickPolicy", func() {
	It("freezes a namespace whose administrator cannot lift it, until the namespace leaves its selector", func(ctx SpecContext) {
		namespace := labelStage(ctx, newNamespace(ctx), "freeze")
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		adoptConsumers(ctx, func(p *v1alpha1.KickPolicySpec) { p.Guard = v1alpha1.GuardOff }, source, w)
		freeze := applyClusterPolicy(ctx, clusterPolicy("freeze", frozen))
		Expect(freeze.Status.MatchedWorkloads).To(HaveValue(BeEquivalentTo(1)))
		rewrite(ctx, source, "2")
		Expect(blocked(ctx, v1alpha1.ReasonOutsideSchedule, w).Status.Gate.Policies).To(ConsistOf("ClusterKickPolicy/freeze"))

		as := bindUserRole(ctx, namespace, "adam", "admin")
		adam := clientOf(bed.As("adam"))
		patch := func(text string) client.Patch { return client.RawPatch(types.MergePatchType, []byte(text)) }
		Expect(adam.Delete(ctx, freeze)).To(Satisfy(apierrors.IsForbidden))
		Expect(adam.Patch(ctx, freeze, patch(`{"spec":{"dryRun":true}}`))).To(Satisfy(apierrors.IsForbidden))
		Expect(adam.Patch(ctx, &corev1.Namespace{Name: namespace},
			patch(`{"metadata":{"labels":{"stage":null}}}`))).To(Satisfy(apierrors.IsForbidden))
		Expect(adam.Patch(ctx, w, patch(`{"spec":{"template":{"metadata":{"annotations":{"`+v1alpha1.RestartedAtAnnotation+`":"now"}}}}}`))).To(
			MatchError(ContainSubstring("kubectl kick restart")))
		_, _, err := kick(ctx, append([]string{"restart", "deployment/web", "-n", namespace, "--override", "--reason", "now"}, as...)...)
		Expect(err).To(HaveOccurred())

		By("it manages nothing by itself, and blocks again under a new policy")
		Expect(adam.Delete(ctx, selectAllPolicy(namespace))).To(Succeed())
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		Expect(adam.Create(ctx, selectAllPolicy(namespace))).To(Succeed())
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, w)

		By("the plugin knows it")
		for _, command := range [][]string{
			{"status"}, {"explain", "deployment/web"}, append([]string{"explain", "deployment/web"}, as...),
			{"calendar", "clusterkickpolicy/freeze"}, {"preview", "-f", manifest(selectAllPolicy(namespace))},
		} {
			Expect(pluginOutput(ctx, append(command, "-n", namespace)...)).To(MatchRegexp("ClusterKickPolicy[/ ]freeze"), "%v", command)
		}
		expectRestarts(ctx, 0, w)
		labelStage(ctx, namespace, "thawed")
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*3))

	It("manages a new namespace from its first moment, and lets go of one that leaves", func(ctx SpecContext) {
		p := applyClusterPolicy(ctx, clusterPolicy("all", managing))
		namespace := &corev1.Namespace{GenerateName: "it-", Labels: map[string]string{"stage": "all"}}
		create(ctx, namespace)
		DeferCleanup(func(ctx context.Context) { Expect(k8s.Delete(ctx, namespace)).To(Succeed()) })
		source := secret(namespace.Name, "db", "1")
		w := deployment(namespace.Name, "web", envFromSecret("db"))
		create(ctx, source, w)
		waitForRollouts(ctx, w)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		pipeline := bindUserRole(ctx, namespace.Name, "pia", "edit")
		rewrite(ctx, source, "2")
		pluginOutput(ctx, append([]string{"wait", "deployment/web", "-n", namespace.Name}, pipeline...)...)
		Expect(stampOf(ctx, w)).NotTo(BeEmpty())
		expectRestarts(ctx, 1, w)
		Expect(pluginOutput(ctx, "preview", "-f", manifest(clusterPolicy("all", managing)))).To(And(ContainSubstring(namespace.Name), ContainSubstring("web")))
		examined, _, _ := kick(ctx, "doctor")
		Expect(examined).To(ContainSubstring("including 1 ClusterKickPolicy"))

		change(ctx, p, func(p *v1alpha1.ClusterKickPolicy) { p.Spec.Suspend = true })
		Eventually(func() int64 { refresh(ctx, p); return p.Status.ObservedGeneration }).WithContext(ctx).Should(Equal(p.Generation))
		rewrite(ctx, source, "3")
		blocked(ctx, v1alpha1.ReasonPolicySuspended, w)
		labelStage(ctx, namespace.Name, "other")
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		reasonOf(ctx, v1alpha1.ReasonNotManaged, w)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*3))

	DescribeTable("beside a KickPolicy", func(ctx SpecContext, cluster v1alpha1.ClusterKickPolicySpec, own v1alpha1.KickPolicySpec, reason, holder string) {
		namespace := labelStage(ctx, newNamespace(ctx), "both")
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		adoptConsumers(ctx, func(p *v1alpha1.KickPolicySpec) { own.Restart = p.Restart; *p = own }, source, w)
		applyClusterPolicy(ctx, clusterPolicy("both", func(p *v1alpha1.ClusterKickPolicySpec) {
			cluster.NamespaceSelector = p.NamespaceSelector
			cluster.Restart = p.Restart
			*p = cluster
		}))
		rewrite(ctx, source, "2")
		if reason == "" {
			expectRestarts(ctx, 1, w)
			return
		}
		Eventually(func() *v1alpha1.Gate { return existingRequest(ctx, w).Status.Gate }).WithContext(ctx).Should(
			And(Not(BeNil()), HaveField("Reason", MatchRegexp(reason)), HaveField("Policies", ConsistOf(holder))))
	},
		Entry("restarts although the KickPolicy is suspended", v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{}},
			v1alpha1.KickPolicySpec{Suspend: true}, "", "", NodeTimeout(pollTimeout)),
		Entry("waits for the windows of the KickPolicy", v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{}},
			v1alpha1.KickPolicySpec{Schedule: closedNow()}, v1alpha1.ReasonNeverOpens, "KickPolicy/everything", NodeTimeout(pollTimeout)),
		Entry("keeps a dry run if it only restricts", v1alpha1.ClusterKickPolicySpec{},
			v1alpha1.KickPolicySpec{DryRun: true}, v1alpha1.ReasonDryRun, "KickPolicy/everything", NodeTimeout(pollTimeout)),
		Entry("restricts nothing as a dry run", v1alpha1.ClusterKickPolicySpec{DryRun: true, Schedule: closedNow()},
			v1alpha1.KickPolicySpec{}, "", "", NodeTimeout(pollTimeout)),
		Entry("stops everything while it is suspended", v1alpha1.ClusterKickPolicySpec{Suspend: true},
			v1alpha1.KickPolicySpec{}, v1alpha1.ReasonPolicySuspended, "ClusterKickPolicy/both", NodeTimeout(pollTimeout)),
		Entry("asks for a GitOps owner", v1alpha1.ClusterKickPolicySpec{GitOps: v1alpha1.GitOps{Provider: v1alpha1.ProviderFlux}},
			v1alpha1.KickPolicySpec{}, "ProviderUnavailable|OwnerUnknown", "ClusterKickPolicy/both", NodeTimeout(pollTimeout)),
	)

	It("limits the restarts of all its namespaces together", func(ctx SpecContext) {
		a := secret(labelStage(ctx, newNamespace(ctx), "limit"), "db", "1")
		b := secret(labelStage(ctx, newNamespace(ctx), "limit"), "db", "1")
		all := append(consumersOfOneSource(ctx, a, 1), consumersOfOneSource(ctx, b, 2)...)
		applyClusterPolicy(ctx, clusterPolicy("limit", func(p *v1alpha1.ClusterKickPolicySpec) { managing(p); p.Restart.MaxConcurrent = new(int32(1)) }))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, all...)
		rewrite(ctx, a, "2")
		rewrite(ctx, b, "2")
		expectConcurrencyLimit(ctx, 1, all, nil)
	}, NodeTimeout(pollTimeout*3))

	It("is refused for the same errors as a KickPolicy, and for a bad namespaceSelector", func(ctx SpecContext) {
		wrong := windows(allowing("61 * * * *", "1h", "Europe/Berlln"))
		causes := func(object client.Object) []metav1.StatusCause {
			var refusal *apierrors.StatusError
			Expect(errors.As(k8s.Create(ctx, object), &refusal)).To(BeTrue())
			return refusal.ErrStatus.Details.Causes
		}
		own := causes(policyWith(newNamespace(ctx), func(p *v1alpha1.KickPolicySpec) { p.Schedule = wrong }))
		Expect(own).To(HaveLen(2))
		Expect(causes(clusterPolicy("wrong", func(p *v1alpha1.ClusterKickPolicySpec) { p.Schedule = wrong }))).To(Equal(own))
		Expect(causes(clusterPolicy("wrong", func(p *v1alpha1.ClusterKickPolicySpec) { p.NamespaceSelector = expression("stage", "In") }))).To(
			ConsistOf(HaveField("Field", HavePrefix("spec.namespaceSelector"))))
	}, NodeTimeout(pollTimeout))
})

//go:build cluster

package integration

import (
	"context"
	"fmt"
	"regexp"
	"strconv"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// policyForLabel is a policy, named after the value, that manages the workloads whose label app has the value.
func policyForLabel(namespace, value string) *v1alpha1.KickPolicy {
	p := selectAllPolicy(namespace)
	p.Name = value
	p.Spec.Discovery.WorkloadSelector = metav1.LabelSelector{MatchLabels: map[string]string{"app": value}}
	return p
}

// applyGuardPolicy waits until KICK has seen a policy, by which time every replica's cache is about to show it, and returns when
// a restart of the workload is refused.
func applyGuardPolicy(ctx context.Context, w client.Object) {
	GinkgoHelper()
	Eventually(func() error {
		return k8s.Patch(ctx, copyOf(w), restartPatch("probe"), client.DryRunAll)
	}).WithContext(ctx).MustPassRepeatedly(4).Should(MatchError(ContainSubstring("guard.kick.dev")))
}

var kinds = []TableEntry{
	Entry("a Deployment", func(namespace, name string) client.Object { return deployment(namespace, name) }, NodeTimeout(pollTimeout*3)),
	Entry("a StatefulSet", func(namespace, name string) client.Object { return statefulSet(namespace, name) }, NodeTimeout(pollTimeout*3)),
	Entry("a DaemonSet", func(namespace, name string) client.Object { return daemonSet(namespace, name) }, NodeTimeout(pollTimeout*3)),
}

var _ = Describe("The guard webhook", func() {
	DescribeTable("refuses every restart of a managed workload that is not KICK's, and no restart of an unmanaged workload", onEveryVersion,
		func(ctx SpecContext, build func(namespace, name string) client.Object) {
			namespace := newNamespace(ctx)
			managed := build(namespace, "managed")
			free := build(namespace, "free")
			create(ctx, policyForLabel(namespace, "managed"), managed, free)
			waitForRollouts(ctx, managed, free)
			applyGuardPolicy(ctx, managed)
			before := managed.GetGeneration()
			for name, restart := range restartMethods {
				err := restart(ctx, managed)
				Expect(err).To(HaveOccurred(), name)
				Expect(err).To(MatchError(And(ContainSubstring(`admission webhook "guard.kick.dev" denied the request`),
					ContainSubstring("KickPolicy managed"), ContainSubstring("kubectl kick restart"))), name)
				Expect(restart(ctx, free)).To(Succeed(), name)
			}
			Expect(k8s.Patch(ctx, copyOf(managed), restartPatch("dry"), client.DryRunAll)).
				To(MatchError(ContainSubstring("guard.kick.dev")))
			Expect(k8s.Patch(ctx, copyOf(free), restartPatch("dry"), client.DryRunAll)).To(Succeed())
			refresh(ctx, managed)
			refresh(ctx, free)
			Expect(managed.GetGeneration()).To(Equal(before))
			Expect(templateOf(free).Annotations).To(HaveKeyWithValue(v1alpha1.RestartedAtAnnotation, Not(Equal("dry"))))
		}, kinds)

	DescribeTable("lets a managed workload roll back",
		func(ctx SpecContext, build func(namespace, name string) client.Object) {
			namespace := newNamespace(ctx)
			w := build(namespace, "web")
			source := secret(namespace, "db", "1")
			envFromSecret("db")(templateOf(w))
			adopted(ctx, namespace, source, w)
			rewrite(ctx, source, "2")
			waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
			refresh(ctx, w)
			first := templateOf(w).Annotations[v1alpha1.RestartedAtAnnotation]
			nextSecond()
			rewrite(ctx, source, "3")
			Eventually(func(g Gomega) {
				refresh(ctx, w)
				g.Expect(templateOf(w).Annotations[v1alpha1.RestartedAtAnnotation]).NotTo(Equal(first))
			}).WithContext(ctx).Should(Succeed())
			waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
			change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true }) // KICK observes the change
			applyGuardPolicy(ctx, w)

			kubectl(ctx, "rollout", "undo", kubectlName(w), "-n", namespace)
			refresh(ctx, w)
			Expect(templateOf(w).Annotations).To(HaveKeyWithValue(v1alpha1.RestartedAtAnnotation, first))
			kubectl(ctx, "rollout", "undo", kubectlName(w), "-n", namespace, "--to-revision=1")
			refresh(ctx, w)
			Expect(templateOf(w).Annotations).NotTo(HaveKey(v1alpha1.RestartedAtAnnotation))
			Expect(k8s.Patch(ctx, copyOf(w), restartPatch(first))).To(Succeed(), "a value of its own history")
			Expect(k8s.Patch(ctx, copyOf(w), restartPatch("another"))).To(MatchError(ContainSubstring("guard.kick.dev")))
			Expect(k8s.Patch(ctx, copyOf(w), restartPatch("2020-01-01T00:00:00Z"))).To(MatchError(ContainSubstring("rollback.kick.dev")),
				"an earlier date that is not of its history")
		}, kinds)

	DescribeTable("admits an unchanged restartedAt from any field manager",
		func(ctx SpecContext, build func(namespace, name string) client.Object) {
			namespace := newNamespace(ctx)
			create(ctx, selectAllPolicy(namespace))
			w := build(namespace, "web")
			templateOf(w).Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: "2020-01-01T00:00:00Z"}
			restored := manifest(copyOf(w))
			output, err := bed.Kubectl(ctx, "apply", "-f", restored)
			Expect(err).NotTo(HaveOccurred(), "a backup is restored: %s", output)
			refresh(ctx, w)
			applyGuardPolicy(ctx, w)
			output, err = bed.Kubectl(ctx, "apply", "-f", restored)
			Expect(err).NotTo(HaveOccurred(), "the same manifest again: %s", output)
			kubectl(ctx, "apply", "--server-side", "--force-conflicts", "--field-manager=other", "-f", restored)
			Expect(k8s.Patch(ctx, copyOf(w), client.RawPatch(types.MergePatchType, fmt.Appendf(nil,
				`{"spec": {"template": {"metadata": {"annotations": {%q: null}}}}}`, v1alpha1.RestartedAtAnnotation)))).
				To(Succeed(), "the value removed")
			refresh(ctx, w)
			Expect(templateOf(w).Annotations).NotTo(HaveKey(v1alpha1.RestartedAtAnnotation))
		}, kinds)

	It("warns or is silent where the policy says so", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web")
		policy := selectAllPolicy(namespace)
		policy.Spec.Guard = v1alpha1.GuardWarn
		create(ctx, policy, w)
		warned := &warnings{}
		config := bed.RESTConfig()
		config.WarningHandler = warned
		Eventually(func(g Gomega) {
			warned.texts = nil
			g.Expect(clientOf(config).Patch(ctx, copyOf(w), restartPatch("loud"), client.DryRunAll)).To(Succeed())
			g.Expect(warned.texts).To(ConsistOf(And(ContainSubstring("KickPolicy everything"), ContainSubstring("kubectl kick restart"))))
		}).WithContext(ctx).MustPassRepeatedly(4).Should(Succeed())
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Guard = v1alpha1.GuardOff })
		Eventually(func(g Gomega) {
			warned.texts = nil
			g.Expect(clientOf(config).Patch(ctx, copyOf(w), restartPatch("quiet"), client.DryRunAll)).To(Succeed())
			g.Expect(warned.texts).To(BeEmpty())
		}).WithContext(ctx).MustPassRepeatedly(4).Should(Succeed())
	}, NodeTimeout(pollTimeout))

	It("writes to the audit log which policy and which rule decided", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web")
		create(ctx, selectAllPolicy(namespace), w)
		applyGuardPolicy(ctx, w)
		mark := bed.Audit().Mark()
		Expect(k8s.Patch(ctx, copyOf(w), restartPatch("x"))).NotTo(Succeed())
		Eventually(func(g Gomega) {
			events, err := bed.Audit().Events(testbed.AuditFilter{Resource: "deployments", Verb: "patch", Namespace: namespace, From: mark})
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(events).To(HaveLen(1))
			g.Expect(events[0].Annotations).To(And(
				HaveKeyWithValue("guard.kick.dev/policy", "everything"), HaveKeyWithValue("guard.kick.dev/rule", "ForeignRestart")))
		}).WithContext(ctx).Should(Succeed())
	}, NodeTimeout(pollTimeout))

	It("blocks no write of a workload while KICK is down", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		managed := deployment(namespace, "managed")
		free := deployment(newNamespace(ctx), "free")
		policy := policyForLabel(namespace, "managed")
		create(ctx, policy, managed, free)
		waitForRollouts(ctx, managed, free)
		applyGuardPolicy(ctx, managed)
		own := as("system:serviceaccount:" + kickNamespace + ":kick")
		const former, latter = "2026-12-16T23:30:00.5Z", "2026-12-17T07:00:00Z"
		for _, stamp := range []string{former, latter} {
			Expect(own.Patch(ctx, copyOf(managed), restartPatch(stamp))).To(Succeed())
			waitForRollouts(ctx, managed)
		}
		scaleKick(ctx, 0)
		DeferCleanup(func(ctx SpecContext) { scaleKick(ctx, 2) })

		kick := &appsv1.Deployment{Namespace: kickNamespace, Name: "kick"}
		refresh(ctx, kick)
		system := sharedDeployment(ctx, "kube-system")
		output, err := bed.Kubectl(ctx, "rollout", "undo", kubectlName(managed), "-n", namespace)
		Expect(err).NotTo(HaveOccurred(), "a rollback, %s", output)
		refresh(ctx, managed)
		Expect(templateOf(managed).Annotations).To(HaveKeyWithValue(v1alpha1.RestartedAtAnnotation, former))
		for _, w := range []*appsv1.Deployment{managed, free, system} {
			makeOrdinaryWrites(ctx, k8s, w)
		}
		create(ctx, deployment(namespace, "new"))
		for _, w := range []client.Object{managed, free, system, kick, sharedDeployment(ctx, "cert-manager")} {
			rolloutRestart(ctx, w)
		}
		Expect(own.Patch(ctx, copyOf(managed), restartPatch("stamp"))).To(Succeed(), "KICK's own restart")

		suspend := func(suspended bool) error {
			return k8s.Patch(ctx, policy, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec": {"suspend": %t}}`, suspended)))
		}
		Expect(suspend(true)).To(Succeed())
		Expect(suspend(false)).To(MatchError(ContainSubstring("kickpolicy.kick.dev")), "what KICK has to check")
		scaleKick(ctx, 2)
		Expect(suspend(false)).To(Succeed())
		applyGuardPolicy(ctx, managed)
	}, NodeTimeout(pollTimeout*3))

	It("lets KICK count a manual restart that was admitted while KICK was down", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		scaleKick(ctx, 0)
		DeferCleanup(func(ctx SpecContext) { scaleKick(ctx, 2) })
		rewrite(ctx, source, "2")
		nextSecond()
		rolloutRestart(ctx, w)
		waitForRollouts(ctx, w)
		scaleKick(ctx, 2)
		barrier(ctx, namespace)
		expectRestarts(ctx, 1, w)
		rewrite(ctx, source, "3")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 2, w)
	}, NodeTimeout(pollTimeout*4))

	It("refuses restarts under failurePolicy Fail while KICK is down, except in cert-manager", longSpec, func(ctx SpecContext) {
		free := deployment(newNamespace(ctx), "free")
		create(ctx, free)
		configureKick(ctx, "webhook.guard.failurePolicy=Fail")
		DeferCleanup(func(ctx SpecContext) { configureKick(ctx, "webhook.guard.failurePolicy=Ignore") })
		scaleKick(ctx, 0)
		DeferCleanup(func(ctx SpecContext) { scaleKick(ctx, 2) })
		Eventually(func() error { return k8s.Patch(ctx, copyOf(free), restartPatch("x"), client.DryRunAll) }).
			WithContext(ctx).Should(MatchError(ContainSubstring("guard.kick.dev")))
		rolloutRestart(ctx, sharedDeployment(ctx, "cert-manager"))
	}, NodeTimeout(pollTimeout*4))

	It("admits exempt users and groups", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web")
		create(ctx, selectAllPolicy(namespace), w)
		applyGuardPolicy(ctx, w)
		upgrade := func(ctx context.Context, values ...string) {
			GinkgoHelper()
			helm(ctx, append([]string{"upgrade", "kick", "../../charts/kick", "--namespace", kickNamespace, "--force-conflicts",
				"--reset-values", "--set", integrations, "--wait", "--timeout", "3m"}, values...)...)
			extendWebhookTimeouts(ctx)
		}
		upgrade(ctx, "--set", "webhook.guard.exemptUsers={bob,"+nonExemptUser+"}", "--set", "webhook.guard.exemptGroups={on-call}")
		DeferCleanup(func(ctx SpecContext) { upgrade(ctx) })
		Eventually(func() error { return as(nonExemptUser).Patch(ctx, copyOf(w), restartPatch("x"), client.DryRunAll) }).
			WithContext(ctx).MustPassRepeatedly(4).Should(Succeed())
		Expect(clientOf(bed.As("eve", "on-call", "system:masters")).Patch(ctx, copyOf(w), restartPatch("x"), client.DryRunAll)).
			To(Succeed())
		Expect(as("eve").Patch(ctx, copyOf(w), restartPatch("x"), client.DryRunAll)).To(MatchError(ContainSubstring("guard.kick.dev")))
	}, NodeTimeout(pollTimeout*4))
})

// sharedDeployment is a Deployment in a namespace that outlives the spec.
func sharedDeployment(ctx context.Context, namespace string) *appsv1.Deployment {
	GinkgoHelper()
	w := deployment(namespace, "guest")
	create(ctx, w)
	DeferCleanup(func(ctx SpecContext) { Expect(k8s.Delete(ctx, w)).To(Succeed()) })
	return w
}

// rolloutRestart restarts a workload as `kubectl rollout restart` does.
func rolloutRestart(ctx context.Context, w client.Object) {
	GinkgoHelper()
	kubectl(ctx, "rollout", "restart", kubectlName(w), "-n", w.GetNamespace())
}

// makeOrdinaryWrites makes ordinary writes to a workload, none of them a restart.
func makeOrdinaryWrites(ctx context.Context, c client.Client, w *appsv1.Deployment) {
	GinkgoHelper()
	for _, patch := range []string{
		`{"spec": {"replicas": 2}}`,
		`{"metadata": {"labels": {"team": "x"}}}`,
		`{"metadata": {"annotations": {"note": "x"}}}`,
		`{"spec": {"template": {"metadata": {"annotations": {"note": "x"}}}}}`,
		`{"spec": {"template": {"spec": {"containers": [{"name": "app", "image": "app:3"}]}}}}`,
		`{"metadata": {"labels": {"team": null}, "annotations": {"note": null}}, "spec": {"replicas": 1}}`,
	} {
		Expect(c.Patch(ctx, copyOf(w), client.RawPatch(types.StrategicMergePatchType, []byte(patch)))).To(Succeed(), patch)
	}
	Expect(c.Status().Patch(ctx, copyOf(w), client.RawPatch(types.MergePatchType, []byte(`{"status": {"collisionCount": 0}}`)))).
		To(Succeed())
	Expect(c.Patch(ctx, copyOf(w), client.RawPatch(types.StrategicMergePatchType,
		[]byte(`{"spec": {"template": {"metadata": {"annotations": {"note": null}}}}}`)))).To(Succeed())
}

// warnings collects the API server's warnings.
type warnings struct{ texts []string }

// HandleWarningHeader implements rest.WarningHandler.
func (w *warnings) HandleWarningHeader(_ int, _, text string) { w.texts = append(w.texts, text) }

// total adds up the samples whose name and labels match.
func total(text, pattern string) int {
	GinkgoHelper()
	sum := 0.0
	for _, match := range regexp.MustCompile(`(?m)^`+pattern+` (\S+)$`).FindAllStringSubmatch(text, -1) {
		value, err := strconv.ParseFloat(match[1], 64)
		Expect(err).NotTo(HaveOccurred())
		sum += value
	}
	return int(sum)
}

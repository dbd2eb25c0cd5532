//go:build cluster

package integration

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/selfsigned"
)

// itSwitchesIssuerOrInstaller declares the specs of "An installation" in which the issuer or the installing tool changes. They need cert-manager.
func itSwitchesIssuerOrInstaller() {
	It("moves to cert-manager and back, and the old replicas stay trusted", longSpec, func(ctx SpecContext) {
		home := newNamespace(ctx)
		namespace := newNamespace(ctx)
		install(ctx, home, chart, "certManager: {use: Never}")
		for _, step := range []struct{ use, secret string }{{"Auto", "kick-webhook-cert"}, {"Never", "kick-webhook-tls"}} {
			former, err := servedBy(ctx, kickPods(home)[0], trustedCAs(ctx))
			Expect(err).NotTo(HaveOccurred())
			helm(ctx, "upgrade", release, chart, "--namespace", home, "--set", "certManager.use="+step.use, "--wait", "--timeout", "3m")
			Eventually(func(g Gomega) { expectServed(ctx, g, home, step.secret) }).WithContext(ctx).Should(Succeed())
			for _, bundle := range trustedCAs(ctx) {
				roots := x509.NewCertPool()
				roots.AppendCertsFromPEM([]byte(bundle))
				Expect(former.Verify(x509.VerifyOptions{Roots: roots})).NotTo(BeEmpty())
			}
			Expect(k8s.Create(ctx, selectAllPolicy(namespace), client.DryRunAll)).To(Succeed())
		}
	}, NodeTimeout(pollTimeout*5))

	It("upgrades as documented although others own fields of the registrations", func(ctx SpecContext) {
		home := newNamespace(ctx)
		namespace := newNamespace(ctx)
		install(ctx, home, chart, "replicas: 1")
		plain := []string{"upgrade", release, chart, "--namespace", home, "--reset-then-reuse-values", "--wait", "--timeout", "3m"}
		for _, kind := range []string{"mutating", "validating"} {
			registration := kind + "webhookconfiguration/" + release
			Expect(kubectl(ctx, "get", registration, "--output=yaml")).To(ContainSubstring(`admissions.enforcer/disabled: "true"`))
			kubectl(ctx, "patch", registration, "--field-manager=admissionsenforcer", "--type=json", "--patch", `[{"op": "add",
				"path": "/webhooks/0/namespaceSelector/matchExpressions/-", "value": {"key": "control-plane", "operator": "DoesNotExist"}}]`)
		}
		helm(ctx, plain...)

		own := ownCertificate(ctx, home)
		managers := "certManager: {use: Never}\n"
		issued := "certManager: {use: Always}\n"
		const noSecret = "webhook: {existingSecret: '', caBundle: '', guard: {excludedNamespaces: [other]}}"
		for _, values := range []string{own, managers + noSecret, issued + noSecret, managers + noSecret, own, issued + noSecret} {
			helm(ctx, append(plain, "--server-side=true", "--force-conflicts", "--values", rawManifest(values))...)
			Eventually(func() error { return k8s.Create(ctx, selectAllPolicy(namespace), client.DryRunAll) }).WithContext(ctx).Should(Succeed(), values)
		}
	}, NodeTimeout(pollTimeout*5))

	// The manifests set no user ID, and Helm keeps the Pods only with the same values.
	const noUserID = "--set=podSecurityContext.runAsUser=null,podSecurityContext.runAsGroup=null,podSecurityContext.fsGroup=null"
	DescribeTable("moves to Helm and back", longSpec, func(ctx SpecContext, use string, manifests func(context.Context) string) {
		from := manifests(ctx)
		uninstallCRDs(ctx)
		applyKick(ctx, from)
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		adopted(ctx, namespace, source, w)

		running := kickPods(kickNamespace)
		helm(ctx, "install", release, chart, "--namespace", kickNamespace, "--take-ownership", "--server-side=false", "--wait",
			"--set", "certManager.use="+use, noUserID)
		Expect(kickPods(kickNamespace)).To(HaveEach(HaveField("PID", BeElementOf(running[0].PID, running[1].PID))))
		helm(ctx, "upgrade", release, chart, "--namespace", kickNamespace, "--reset-then-reuse-values", "--set", "workers=7", "--wait")
		barrier(ctx, namespace)
		expectRestarts(ctx, 0, w)

		uninstall(ctx, kickNamespace)
		rewrite(ctx, source, "2")
		applyKick(ctx, from)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
	},
		Entry("from install.yaml", "Auto", func(ctx context.Context) string {
			return "--filename=" + rawManifest("apiVersion: v1\nkind: Namespace\nmetadata: {name: kick-system}\n"+
				helm(ctx, "template", release, chart, "--namespace", kickNamespace, "--api-versions", "cert-manager.io/v1", noUserID))
		}, NodeTimeout(pollTimeout*5)),
		Entry("from the kustomization", "Never", func(context.Context) string { return "--kustomize=../../config" }, NodeTimeout(pollTimeout*5)))
}

// itWorksWithoutCertManager declares the specs of "An installation" in which the manager makes its certificate.
func itWorksWithoutCertManager() {
	It("without cert-manager works at once, and the plugin finds it", func(ctx SpecContext) {
		removeCertManager(ctx)
		uninstallCRDs(ctx) // The doctor would report the policies of earlier specs.
		home := newNamespace(ctx)
		namespace := newNamespace(ctx)
		install(ctx, home, chart, "")
		Expect(k8s.Create(ctx, invalidPolicy(namespace))).To(MatchError(ContainSubstring("spec.schedule.windows[0].cron")))
		expectServed(ctx, Default, home, "kick-webhook-tls")
		mutating := &admissionv1.MutatingWebhookConfiguration{ObjectMeta: metadata("", release)}
		refresh(ctx, mutating)
		Expect(mutating.Webhooks).To(HaveEach(HaveField("ClientConfig.CABundle", BeEquivalentTo(trustedCAs(ctx)[0]))))

		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		adopted(ctx, namespace, source, w)
		rewrite(ctx, source, "2")
		pluginOutput(ctx, "wait", "deployment/web", "-n", namespace)
		expectRestarts(ctx, 1, w)
		Expect(pluginOutput(ctx, "explain", "deployment/web", "-n", namespace)).NotTo(ContainSubstring(kickNamespace))
		Expect(pluginOutput(ctx, "doctor")).To(And(ContainSubstring("renews its own webhook certificate, in the Secret "+home),
			ContainSubstring("or rewrite KICK's webhook configuration (tested with a dry run)")))

		kubectl(ctx, "delete", "clusterrolebinding", "kick-certificate")
		Eventually(func() string {
			out, _, _ := kick(ctx, "doctor")
			return out
		}).WithContext(ctx).Should(ContainSubstring("KICK cannot renew its webhook certificate"))
	}, NodeTimeout(pollTimeout*4))

	It("without cert-manager renews and repairs its certificate, and keeps it in an upgrade", longSpec, func(ctx SpecContext) {
		home := newNamespace(ctx)
		namespace := newNamespace(ctx)
		install(ctx, home, chart, "certManager: {use: Never}\nwatchNamespaces: ["+namespace+"]\n")
		stored := &corev1.Secret{ObjectMeta: metadata(home, "kick-webhook-tls")}
		served := func(g Gomega) { expectServed(ctx, g, home, stored.Name) }
		trustedThroughout := func(g Gomega) {
			for _, pod := range kickPods(home) {
				Expect(servedBy(ctx, pod, trustedCAs(ctx))).NotTo(BeNil())
			}
			served(g)
		}

		By("a certificate that is due")
		certificate, key, err := selfsigned.Issue("kick-webhook."+home+".svc", time.Now().AddDate(0, 0, -61), rand.Reader)
		Expect(err).NotTo(HaveOccurred())
		replacePair(ctx, stored, keyPair{certificate: certificate, key: key})
		Eventually(trustedThroughout).WithContext(ctx).Should(Succeed())
		refresh(ctx, stored)
		Expect(stored.Data[corev1.TLSCertKey]).NotTo(Equal(certificate))

		By("a lost Secret")
		Expect(k8s.Delete(ctx, stored)).To(Succeed())
		Eventually(trustedThroughout).WithContext(ctx).Should(Succeed())

		By("a registration that was replaced")
		removeCABundles(ctx)
		Eventually(served).WithContext(ctx).Should(Succeed())

		By("an upgrade")
		trusted := trustedCAs(ctx)
		helm(ctx, "upgrade", release, chart, "--namespace", home, "--reset-then-reuse-values", "--set", "workers=7", "--wait")
		Eventually(served).WithContext(ctx).Should(Succeed())
		Expect(trustedCAs(ctx)).To(Equal(trusted))
		Eventually(func(g Gomega) {
			out, _, _ := kick(ctx, "doctor", "-n", namespace)
			g.Expect(out).To(And(ContainSubstring("permissions it needs"), ContainSubstring("reaches the webhooks")))
		}).WithContext(ctx).Should(Succeed())
	}, NodeTimeout(pollTimeout*5))
}

// expectServed checks that both replicas serve the certificate of a Secret, and that the registration trusts it.
func expectServed(ctx context.Context, g Gomega, home, name string) {
	GinkgoHelper()
	stored := &corev1.Secret{}
	g.Expect(k8s.Get(ctx, client.ObjectKey{Namespace: home, Name: name}, stored)).To(Succeed())
	running := kickPods(home)
	g.Expect(running).To(HaveLen(2))
	for _, pod := range running {
		g.Expect(servedBy(ctx, pod, trustedCAs(ctx))).To(Equal(keyPair{certificate: stored.Data[corev1.TLSCertKey]}.leaf()))
	}
}

// applyKick installs KICK with kubectl, and removes it after the spec.
func applyKick(ctx context.Context, from string) {
	GinkgoHelper()
	DeferCleanup(func(ctx context.Context) { kubectl(ctx, "delete", from, "--ignore-not-found", "--timeout=3m") })
	kubectl(ctx, "apply", "--server-side", "--force-conflicts", from)
	kubectl(ctx, "rollout", "status", "deployment/kick", "--namespace", kickNamespace, "--timeout=3m")
}

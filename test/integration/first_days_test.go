//go:build cluster

package integration

import (
	"fmt"
	"os"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var _ = Describe("A team that is new to KICK", func() {
	It("is warned that a policy restarts a workload that has opted out of Reloader", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web", envFromSecret("db"))
		w.Annotations = map[string]string{"reloader.stakater.com/auto": "false"}
		listing := deployment(namespace, "listing", envFromSecret("db"))
		listing.Annotations = map[string]string{"secret.reloader.stakater.com/reload": "tls"}
		create(ctx, secret(namespace, "db", "1"), w, listing, deployment(namespace, "other", envFromSecret("db")))
		warning := ContainSubstring(`2 workloads with an annotation such as reloader.stakater.com/auto: "false"`)
		policy := selectAllPolicy(namespace)
		Expect(pluginOutput(ctx, "preview", "-f", manifest(policy))).To(
			And(warning, ContainSubstring("deployment/web in"), ContainSubstring("deployment/listing in")))
		Eventually(func() error {
			_, err := bed.Kubectl(ctx, "apply", "--dry-run=server", "--warnings-as-errors", "-f", manifest(policy))
			return err
		}).WithContext(ctx).Should(MatchError(warning))

		policy.Spec.Discovery.Honor = []v1alpha1.Tool{v1alpha1.Reloader}
		Expect(pluginOutput(ctx, "preview", "-f", manifest(policy))).NotTo(ContainSubstring("with an annotation such as"))
	}, NodeTimeout(pollTimeout))

	It("has an admin who may bind the restart role", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		kubectl(ctx, "create", "rolebinding", "admin", "-n", namespace, "--clusterrole=admin", "--user=ada")
		Eventually(func() error {
			_, err := bed.Kubectl(ctx, "create", "rolebinding", "pipeline", "-n", namespace, "--clusterrole="+release+"-restart",
				"--user=pipeline", "--as=ada")
			return err
		}).WithContext(ctx).Should(Succeed())
	}, NodeTimeout(pollTimeout))

	It("hears of no problem when a Secret changes in a namespace that is stuck in Terminating", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		const hold = "example.com/hold"
		change(ctx, source, func(s *corev1.Secret) { s.Finalizers = []string{hold} })
		change(ctx, w, func(d *appsv1.Deployment) { d.Finalizers = []string{hold} })
		policy := selectAllPolicy(namespace)
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Finalizers = []string{hold} })
		Expect(k8s.Delete(ctx, &corev1.Namespace{Name: namespace})).To(Succeed())
		Eventually(func() error { _, err := requestOf(ctx, w); return err }).WithContext(ctx).Should(HaveOccurred())
		rewrite(ctx, source, "2")
		Eventually(func(g Gomega) {
			ledger := &v1alpha1.KickLedger{ObjectMeta: metadata(kickNamespace, namespace)}
			refresh(ctx, ledger)
			refresh(ctx, source) // The deletion of the namespace may write it after the change.
			g.Expect(ledger.Records).To(ConsistOf(And(HaveField("ResourceVersion", source.ResourceVersion), HaveField("Pending", false))))
		}).WithContext(ctx).Should(Succeed())
		Expect(os.ReadFile(leader(ctx).Log)).NotTo(ContainSubstring("namespace " + namespace + " because it is being terminated"))
		change(ctx, source, func(s *corev1.Secret) { s.Finalizers = nil })
		change(ctx, w, func(d *appsv1.Deployment) { d.Finalizers = nil })
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Finalizers = nil })
	}, NodeTimeout(pollTimeout))
})

var _ = Describe("A plugin that is newer than the CRD", func() {
	It("names the CRD, and does not drop an override", func(ctx SpecContext) {
		namespace, _, w := adoptedWeb(ctx)
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
		const crd, manual = "crd/kickrequests.kick.dev", "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/manual"
		original := kubectl(ctx, "get", crd, "-o", "jsonpath={.spec.versions[0].schema.openAPIV3Schema.properties.spec.properties.manual}")
		patch := func(ctx SpecContext, operations string) { kubectl(ctx, "patch", crd, "--type=json", "-p", operations) }
		restart := []string{"restart", "deployment/web", "-n", namespace, "--override", "--override-suspend", "--dry-run"}
		DeferCleanup(func(ctx SpecContext) {
			patch(ctx, fmt.Sprintf(`[{"op": "replace", "path": %q, "value": %s}]`, manual, original))
			Eventually(func() string { return stderrOf(ctx, restart...) }).WithContext(ctx).ShouldNot(ContainSubstring("unknown field"))
		})
		patch(ctx, fmt.Sprintf(`[{"op": "remove", "path": "%s/properties/overrideSuspend"}]`, manual))
		Eventually(func() string { return stderrOf(ctx, restart...) }).WithContext(ctx).
			Should(And(ContainSubstring("overrideSuspend"), ContainSubstring("the CRD kickrequests.kick.dev is older than this plugin"),
				Not(ContainSubstring("{"))))
		expectRestarts(ctx, 0, w)
	}, NodeTimeout(pollTimeout))
})

//go:build cluster

package integration

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

var _ = Describe("A revert", func() {
	It("restarts only the Pods that started between the change and its revert", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "one")
		untouched := deployment(namespace, "calm", envFromSecret("db"))
		scaledUp := deployment(namespace, "grown", envFromSecret("db"))
		adopted(ctx, namespace, source, untouched, scaledUp)
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
		nextSecond()
		rewrite(ctx, source, "two")
		waitForPhase(ctx, v1alpha1.PhaseWaitingForGate, untouched, scaledUp)
		scale(ctx, scaledUp, 3)
		waitForRollouts(ctx, scaledUp)
		rewrite(ctx, source, "one")
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, untouched)
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = false })
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, scaledUp)
		pluginOutput(ctx, "wait", "deploy/calm", "-n", namespace, "--timeout", pollTimeout.String(), "--strict")
		expectRestarts(ctx, 0, untouched)
		expectRestarts(ctx, 1, scaledUp)
	}, NodeTimeout(pollTimeout*2))

	It("of one key hides no change of another key, once all keys count", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "one")
		w := deployment(namespace, "web", envOfSecretKey("db"))
		adopted(ctx, namespace, source, w)
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) {
			p.Spec.Discovery.Granularity = v1alpha1.GranularityKey
			p.Spec.Suspend = true
		})
		nextSecond()
		nextSecond()
		rewrite(ctx, source, "two")
		waitForPhase(ctx, v1alpha1.PhaseWaitingForGate, w)
		change(ctx, source, func(s *corev1.Secret) { s.Data = map[string][]byte{"key": []byte("one"), "other": []byte("new")} })
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		pluginOutput(ctx, "wait", "deploy/web", "-n", namespace, "--timeout", pollTimeout.String(), "--strict")
		expectRestarts(ctx, 0, w)

		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) {
			p.Spec.Discovery.Granularity = ""
			p.Spec.Suspend = false
		})
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))

	It("restarts the Pods that started without an optional source, once the source is back as it was", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "one")
		untouched := deployment(namespace, "calm", envFromSecret("db"))
		scaledUp := deployment(namespace, "grown", envFromSecret("db"))
		for _, w := range []*appsv1.Deployment{untouched, scaledUp} {
			w.Spec.Template.Spec.Containers[0].EnvFrom[0].SecretRef.Optional = new(true)
		}
		adopted(ctx, namespace, source, untouched, scaledUp)
		nextSecond()
		nextSecond()
		Expect(k8s.Delete(ctx, source)).To(Succeed())
		scale(ctx, scaledUp, 3)
		waitForRollouts(ctx, scaledUp)
		create(ctx, secret(namespace, "db", "one"))
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, scaledUp)
		pluginOutput(ctx, "wait", "deploy/calm", "-n", namespace, "--timeout", pollTimeout.String(), "--strict")
		expectRestarts(ctx, 0, untouched)
		expectRestarts(ctx, 1, scaledUp)
	}, NodeTimeout(pollTimeout*2))

	It("restarts nothing after a TLS Secret was blanked", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		pair := func(value string) map[string][]byte {
			return map[string][]byte{"tls.crt": []byte(value), "tls.key": []byte(value), "ca.crt": []byte("ca")}
		}
		source := &corev1.Secret{ObjectMeta: metadata(namespace, "tls"), Type: corev1.SecretTypeTLS, Data: pair("one")}
		w := deployment(namespace, "web", secretVolume("tls"))
		adopted(ctx, namespace, source, w)
		nextSecond()
		change(ctx, source, func(s *corev1.Secret) { s.Data = pair("") })
		waitForMessage(ctx, w, v1alpha1.PhaseWaitingForGate, "emptied secret/tls")
		change(ctx, source, func(s *corev1.Secret) { s.Data = pair("one") })
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		expectRestarts(ctx, 0, w)
	}, NodeTimeout(pollTimeout*2))

	It("leaves the old Pods alone when real Helm rolls a failed upgrade back", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		chart := GinkgoT().TempDir()
		w := deployment(namespace, "web", envFromConfigMap("settings"), podLabel(testbed.LabelNeverReady, "BROKEN"))
		Expect(os.Mkdir(filepath.Join(chart, "templates"), 0o700)).To(Succeed())
		for name, text := range map[string]string{
			"Chart.yaml":              "{apiVersion: v2, name: web, version: 1.0.0}",
			"templates/settings.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {broken: '{{ .Values.broken }}'}}",
			"templates/web.yaml":      strings.Replace(templated(w), `"BROKEN"`, `"{{ .Values.broken }}"`, 1),
		} {
			Expect(os.WriteFile(filepath.Join(chart, name), []byte(text), 0o600)).To(Succeed())
		}
		upgrade := func(arguments ...string) error {
			_, err := bed.Helm(ctx, append([]string{"upgrade", "--install", "web", chart, "-n", namespace, "--wait"}, arguments...)...)
			return err
		}
		Expect(upgrade("--set", "broken=false")).To(Succeed())
		adopted(ctx, namespace)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) {
			p.Spec.Restart.QuietPeriod = &v1alpha1.Duration{Duration: 5 * time.Second}
		})
		healthy := podsOf(ctx, w)[0].UID
		nextSecond()
		Expect(upgrade("--set", "broken=true", "--rollback-on-failure", "--timeout", "8s")).NotTo(Succeed())
		pluginOutput(ctx, "wait", "deploy/web", "-n", namespace, "--timeout", pollTimeout.String())
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		Expect(stampOf(ctx, w)).To(BeEmpty())
		Expect(podsOf(ctx, w)).To(ContainElement(HaveField("UID", healthy)))
	}, NodeTimeout(pollTimeout*3))
})

// templated is a Deployment as a file of a chart.
func templated(w *appsv1.Deployment) string {
	GinkgoHelper()
	typed := w.DeepCopy()
	typed.APIVersion = "apps/v1"
	typed.Kind = "Deployment"
	text, err := json.Marshal(typed)
	Expect(err).NotTo(HaveOccurred())
	return string(text)
}

var _ = Describe("Adoption on trust", func() {
	It("spares what runs, as the preview advises, and acts on the next change", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "one")
		w := deployment(namespace, "web", envFromSecret("db"))
		create(ctx, source, w)
		waitForRollouts(ctx, w)
		nextSecond()
		rewrite(ctx, source, "two")
		policy := selectAllPolicy(namespace)
		Expect(pluginOutput(ctx, "preview", "-n", namespace, "-f", manifest(policy))).
			To(And(ContainSubstring("For deployment/web, KICK has not seen a change"), ContainSubstring("spec.adoption: Trust")))

		policy.Spec.Adoption = v1alpha1.AdoptionTrust
		create(ctx, policy)
		waitForMessage(ctx, w, v1alpha1.PhaseNoLongerRequired, "adoption: Trust")
		expectRestarts(ctx, 0, w)
		rewrite(ctx, source, "three")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))

	It("keeps a waiting restart when the workload is recreated around its Pods", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "one")
		w := statefulSet(namespace, "web", envFromSecret("db"))
		again := w.DeepCopy()
		adoptConsumers(ctx, func(p *v1alpha1.KickPolicySpec) {
			p.Adoption = v1alpha1.AdoptionTrust
			p.Schedule = closedNow()
		}, source, w)
		rewrite(ctx, source, "two")
		blocked(ctx, v1alpha1.ReasonNeverOpens, w)
		kubectl(ctx, "delete", kubectlName(w), "-n", namespace, "--cascade=orphan")
		create(ctx, again)
		Eventually(func(g Gomega) {
			found, err := requestOf(ctx, again)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(found.Spec.TargetRef.UID).To(Equal(again.UID))
			g.Expect(found.Status.Ready().Reason).To(Equal(v1alpha1.ReasonNeverOpens))
		}).WithContext(ctx).Should(Succeed())
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = v1alpha1.Schedule{} })
		expectRestarts(ctx, 1, again)
	}, NodeTimeout(pollTimeout*2))
})

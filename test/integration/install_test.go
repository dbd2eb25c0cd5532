//go:build cluster

package integration

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/test/testbed"
)

// An installation affects the whole cluster, so these specs run in order on their own control plane. The specs without
// cert-manager come last, because they remove it for good.
var _ = Describe("An installation", startsFirst, Ordered, ContinueOnFailure, func() {
	BeforeAll(func(ctx SpecContext) { useNewTestbed(ctx, forKick()) }, NodeTimeout(bootTimeout))

	for attempt := range shortOrFull(1, 10) {
		It(fmt.Sprintf("takes the first policy as soon as Helm is done, time %d", attempt+1), func(ctx SpecContext) {
			home := newNamespace(ctx)
			namespace := newNamespace(ctx)
			first := manifest(selectAllPolicy(namespace))
			install(ctx, home, chart, "")
			output := kubectl(ctx, "apply", "-f", first)
			Expect(output).To(ContainSubstring("kickpolicy.kick.dev/everything created"))
		}, NodeTimeout(pollTimeout*3))
	}

	It("brings the CRDs up to date and keeps the stored objects", onEveryVersion, func(ctx SpecContext) {
		home := newNamespace(ctx)
		namespace := newNamespace(ctx)
		uninstallCRDs(ctx)
		install(ctx, home, previousChart(), "")
		Expect(k8s.Create(ctx, selectAllPolicy(namespace))).To(Succeed())
		dry := selectAllPolicy(namespace)
		dry.Name = "dry"
		dry.Spec.DryRun = true
		strict := client.WithFieldValidation(k8s, metav1.FieldValidationStrict)
		Expect(strict.Create(ctx, dry)).To(MatchError(ContainSubstring(`unknown field "spec.dryRun"`)))

		helm(ctx, "upgrade", release, chart, "--namespace", home, "--wait", "--timeout", "3m")
		Expect(strict.Create(ctx, dry)).To(Succeed())
		refresh(ctx, selectAllPolicy(namespace))
	}, NodeTimeout(pollTimeout*4))

	It("renews its certificate without failing a call", func(ctx SpecContext) {
		home := newNamespace(ctx)
		namespace := newNamespace(ctx)
		install(ctx, home, chart, "")
		trusted := trustedCAs(ctx)
		calls := startCalling(ctx, home, namespace)
		calls.more(ctx, 5)
		renewed := renew(ctx, home)
		Eventually(func(g Gomega) {
			running := kickPods(home)
			g.Expect(running).To(HaveLen(2))
			for _, pod := range running {
				g.Expect(servedBy(ctx, pod, trusted)).To(Equal(renewed), "of Pod %s", pod.Pod)
			}
		}).WithContext(ctx).Should(Succeed())
		calls.more(ctx, 5)
		Expect(calls.stop()).To(BeEmpty())
		Expect(trustedCAs(ctx)).To(Equal(trusted))
	}, NodeTimeout(pollTimeout*4))

	It("is not ready before the API server trusts it", func(ctx SpecContext) {
		home := newNamespace(ctx)
		install(ctx, home, chart, "replicas: 1")
		bed.Component(testbed.CertManager).Stop()
		removeCABundles(ctx)
		Expect(k8s.DeleteAllOf(ctx, &corev1.Pod{}, client.InNamespace(home))).To(Succeed())
		Eventually(func() (string, error) { return readinessChecks(ctx, home) }).WithContext(ctx).
			Should(And(ContainSubstring("[-]trust failed"), ContainSubstring("[+]webhook ok"), ContainSubstring("[+]caches ok")))
		Expect(bed.Component(testbed.CertManager).Start(ctx)).To(Succeed())
		Eventually(func() (string, error) { return readinessChecks(ctx, home) }).WithContext(ctx).Should(ContainSubstring("[+]trust ok"))
	}, NodeTimeout(pollTimeout*4))

	It("lets the last node be drained", func(ctx SpecContext) {
		home := newNamespace(ctx)
		install(ctx, home, chart, "")
		DeferCleanup(func(ctx context.Context) { kubectl(ctx, "uncordon", "--selector", corev1.LabelHostname) })
		kubectl(ctx, "drain", "--selector", corev1.LabelHostname, "--pod-selector", "app.kubernetes.io/instance="+release, "--timeout=2m")
		Eventually(func() ([]testbed.PodProcess, error) { return bed.Pods(home, kickSelector) }).WithContext(ctx).Should(BeEmpty())
	}, NodeTimeout(pollTimeout*4))

	It("leaves nothing behind that blocks anything", func(ctx SpecContext) {
		home := newNamespace(ctx)
		namespace := newNamespace(ctx)
		install(ctx, home, chart, "")
		source := secret(namespace, "db", "1")
		var workloads []client.Object
		for i := range 20 {
			workloads = append(workloads, deployment(namespace, fmt.Sprintf("web-%d", i), envFromSecret("db")))
		}
		adoptConsumers(ctx, func(p *v1alpha1.KickPolicySpec) { p.Schedule = closedNow() }, source, workloads...)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseWaitingForGate, workloads...)

		uninstall(ctx, home)
		Eventually(func() string { // Pods and ReplicaSets go a moment after the processes.
			return kubectl(ctx, "get", "all,validatingwebhookconfigurations,mutatingwebhookconfigurations,clusterroles,clusterrolebindings,"+
				"validatingadmissionpolicies,validatingadmissionpolicybindings,"+
				"roles,rolebindings,serviceaccounts,poddisruptionbudgets,issuers.cert-manager.io,certificates.cert-manager.io",
				"--all-namespaces", "--selector", "app.kubernetes.io/instance="+release, "--output", "name")
		}).WithContext(ctx).Should(BeEmpty())
		refresh(ctx, selectAllPolicy(namespace))
		expectNoFinalizers(ctx)

		kubectl(ctx, "rollout", "restart", "deployment/web-0", "--namespace", namespace)
		expectRestarts(ctx, 1, workloads[0])
		for _, name := range []string{namespace, home} {
			Expect(k8s.Delete(ctx, &corev1.Namespace{Name: name})).To(Succeed())
		}
		for _, name := range []string{namespace, home} {
			Eventually(func() bool {
				return errors.IsNotFound(k8s.Get(ctx, client.ObjectKey{Name: name}, &corev1.Namespace{}))
			}).WithContext(ctx).Should(BeTrue(), "namespace %s hangs", name)
		}
	}, NodeTimeout(pollTimeout*5))

	It("for some namespaces shares the cluster with one for others", longSpec, func(ctx SpecContext) {
		const other = "other"
		homes := map[string]string{} // of the release that works in a namespace
		first := newNamespace(ctx)
		second := newNamespace(ctx)
		homes[first] = newNamespace(ctx)
		homes[second] = newNamespace(ctx)
		install(ctx, homes[first], chart, "watchNamespaces: ["+first+"]\n")
		values := rawManifest("watchNamespaces: [" + second + "]\ncrds: {enabled: false}\n")
		helm(ctx, "install", other, chart, "--namespace", homes[second], "--values", values, "--wait", "--timeout", "3m")
		leave := func(ctx SpecContext) {
			helm(ctx, "uninstall", other, "--namespace", homes[second], "--ignore-not-found", "--wait", "--timeout", "3m")
		}
		DeferCleanup(leave)

		workloads := map[string]*appsv1.Deployment{}
		for namespace, home := range homes {
			source := secret(namespace, "db", "1")
			w := deployment(namespace, "web", envFromSecret("db"))
			workloads[namespace] = w
			adopted(ctx, namespace, source, w)
			rewrite(ctx, source, "2")
			waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
			expectRestarts(ctx, 1, w)
			applyGuardPolicy(ctx, w)
			for _, each := range homes {
				err := k8s.Get(ctx, client.ObjectKey{Namespace: each, Name: namespace}, &v1alpha1.KickLedger{})
				Expect(errors.IsNotFound(err)).To(Equal(each != home), "the ledger of %s in %s: %v", namespace, each, err)
			}
		}

		leave(ctx)
		rewrite(ctx, secret(first, "db", ""), "3")
		rewrite(ctx, secret(second, "db", ""), "3")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, workloads[first])
		barrier(ctx, first)
		expectRestarts(ctx, 2, workloads[first])
		expectRestarts(ctx, 1, workloads[second])
	}, NodeTimeout(pollTimeout*6))

	itSwitchesIssuerOrInstaller()
	itWorksWithoutCertManager()

	It("works with a certificate from elsewhere", func(ctx SpecContext) {
		home := newNamespace(ctx)
		namespace := newNamespace(ctx)
		install(ctx, home, chart, ownCertificate(ctx, home))
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		adopted(ctx, namespace, source, w)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
		Expect(k8s.Create(ctx, invalidPolicy(namespace))).To(MatchError(ContainSubstring("spec.schedule.windows[0].cron")))
	}, NodeTimeout(pollTimeout*4))

	It("serves the last good certificate while the stored key does not match", longSpec, func(ctx SpecContext) {
		home := newNamespace(ctx)
		namespace := newNamespace(ctx)
		ca := newTestCA()
		serving := ca.issue(home, shortOrFull(time.Hour, 5*time.Minute))
		stored := serving.secret(home)
		create(ctx, stored)
		install(ctx, home, chart, ca.values())
		began := time.Now()
		running := kickPods(home)
		Expect(running).To(HaveLen(2))
		calls := startCalling(ctx, home, namespace)
		calls.more(ctx, 5)

		for name, half := range partialRenewals {
			By(name)
			next := ca.issue(home, time.Hour)
			waitSince(ctx, began, shortOrFull(0, 2*time.Minute))
			before := keyPairErrors(ctx, running)
			replacePair(ctx, stored, half(serving, next))
			Eventually(func() []int { return keyPairErrors(ctx, running) }).WithContext(ctx).
				Should(HaveEach(BeNumerically(">", slices.Max(before))))
			calls.more(ctx, 20)
			Expect(servedByAll(ctx, running, ca)).To(HaveEach(Equal(serving.leaf())))
			replacePair(ctx, stored, next)
			Eventually(func() ([]*x509.Certificate, error) { return servedByAll(ctx, running, ca) }).WithContext(ctx).
				Should(HaveEach(Equal(next.leaf())))
			calls.more(ctx, 20)
			serving = next
		}
		waitSince(ctx, began, shortOrFull(0, 10*time.Minute)) // In a full run, the first certificate has expired by now.
		calls.more(ctx, 20)
		Expect(calls.stop()).To(BeEmpty())
		Expect(bed.Pods(home, kickSelector)).To(HaveEach(HaveField("PID", BeElementOf(running[0].PID, running[1].PID))))
	}, NodeTimeout(shortOrFull(pollTimeout*4, 15*time.Minute)))

	It("works without the webhook", func(ctx SpecContext) {
		home := newNamespace(ctx)
		namespace := newNamespace(ctx)
		install(ctx, home, chart, "webhook: {enabled: false}")
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		adopted(ctx, namespace, source, w)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
		invalid := invalidPolicy(namespace)
		create(ctx, invalid)
		Eventually(func(g Gomega) {
			g.Expect(k8s.Get(ctx, client.ObjectKeyFromObject(invalid), invalid)).To(Succeed())
			g.Expect(meta.IsStatusConditionTrue(invalid.Status.Conditions, v1alpha1.ConditionStalled)).To(BeTrue())
		}).WithContext(ctx).Should(Succeed())
		Expect(k8s.Delete(ctx, invalid)).To(Succeed())

		// Without the webhook's check of the permission, KICK ignores every override.
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = closedNow() })
		asked := existingRequest(ctx, w)
		change(ctx, asked, func(r *v1alpha1.KickRequest) {
			r.Spec.Manual = manualRequest(w, "whoever").Spec.Manual
			r.Spec.Manual.Override = true
		})
		Eventually(func(g Gomega) {
			refresh(ctx, asked)
			ready := meta.FindStatusCondition(asked.Status.Conditions, v1alpha1.ConditionReady)
			g.Expect(ready.ObservedGeneration).To(Equal(asked.Generation))
			g.Expect(ready.Reason).To(Equal(v1alpha1.ReasonNeverOpens))
			g.Expect(ready.Message).To(ContainSubstring("spec.manual.override is ignored"))
		}).WithContext(ctx).Should(Succeed())
		expectRestarts(ctx, 1, w)
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = windows() })
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 2, w)
	}, NodeTimeout(pollTimeout*4))

	It("for some namespaces asks for nothing beyond them", func(ctx SpecContext) {
		home := newNamespace(ctx)
		a := newNamespace(ctx)
		b := newNamespace(ctx)
		c := newNamespace(ctx)
		began := bed.Audit().Mark()
		install(ctx, home, chart, ownCertificate(ctx, home)+"\nwatchNamespaces: ["+a+", "+b+"]\n")

		stranger := secret(c, "db", "1")
		ignored := deployment(c, "web", envFromSecret("db"))
		create(ctx, stranger, ignored, selectAllPolicy(c))
		waitForRollouts(ctx, ignored)
		for _, namespace := range []string{a, b} {
			source := secret(namespace, "db", "1")
			w := deployment(namespace, "web", envFromSecret("db"))
			adopted(ctx, namespace, source, w)
			rewrite(ctx, stranger, "2 after "+namespace)
			rewrite(ctx, source, "2")
			waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
			expectRestarts(ctx, 1, w)
		}
		expectRestarts(ctx, 0, ignored)

		uninstall(ctx, home) // A watch is in the audit log once it has ended.
		account := "system:serviceaccount:" + home + ":" + release
		for verb, least := range map[string]int{"watch": 10, "": 50} {
			Expect(bed.Audit().Count(testbed.AuditFilter{User: account, Verb: verb, From: began})).
				To(BeNumerically(">", least), "requests %s", verb)
		}
		beyond, err := bed.Audit().Events(testbed.AuditFilter{User: account, From: began, Match: func(e testbed.AuditEvent) bool {
			inside := e.Namespace == home || e.Namespace == a || e.Namespace == b
			discovery := e.Resource == "" && e.Verb == "get"
			return !inside && !discovery
		}})
		Expect(err).NotTo(HaveOccurred())
		Expect(beyond).To(BeEmpty())
	}, NodeTimeout(pollTimeout*6))

	itSurvivesADeletedNamespace()

	It("for some namespaces keeps the key of the fingerprints, which is in none of them", func(ctx SpecContext) {
		home := newNamespace(ctx)
		namespace := newNamespace(ctx)
		install(ctx, home, chart, "webhook: {enabled: false}\nwatchNamespaces: ["+namespace+"]\n")
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		adopted(ctx, namespace, source, w)
		before, err := fingerprintKeyOf(ctx, home)
		Expect(err).NotTo(HaveOccurred())
		Expect(k8s.Delete(ctx, before)).To(Succeed())
		Eventually(func(g Gomega) {
			restored, err := fingerprintKeyOf(ctx, home)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(restored.UID).NotTo(Equal(before.UID))
			same := bytes.Equal(restored.Data["key"], before.Data["key"]) // A failure must not print the key.
			g.Expect(same).To(BeTrue(), "it is another key")
		}).WithContext(ctx).Should(Succeed())
		barrier(ctx, namespace)
		expectRestarts(ctx, 0, w)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*4))
})

// fingerprintKeyOf reads the Secret with the key of the fingerprints, of an installation.
func fingerprintKeyOf(ctx context.Context, home string) (*corev1.Secret, error) {
	key := &corev1.Secret{}
	return key, k8s.Get(ctx, client.ObjectKey{Namespace: home, Name: ledger.KeySecret}, key)
}

// invalidPolicy is a policy that only the webhook can refuse.
func invalidPolicy(namespace string) *v1alpha1.KickPolicy {
	policy := selectAllPolicy(namespace)
	policy.Name = "senseless"
	policy.Spec.Schedule = windows(v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: "0 0 30 2 *", Duration: "1h"})
	return policy
}

// expectNoFinalizers checks that KICK's objects can be deleted without a running manager.
func expectNoFinalizers(ctx context.Context) {
	GinkgoHelper()
	held := kubectl(ctx, "get", "kickpolicies,kickrequests,kickledgers", "--all-namespaces",
		"--output", `jsonpath={range .items[*]}{.kind}{" "}{.metadata.finalizers}{"\n"}{end}`)
	for line := range strings.Lines(held) {
		Expect(strings.Fields(line)).To(HaveLen(1), "a finalizer")
	}
	Expect(strings.Count(held, "KickRequest")).To(BeNumerically(">=", 20))
}

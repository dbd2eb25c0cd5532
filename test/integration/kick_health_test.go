//go:build cluster

package integration

import (
	"context"
	"fmt"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// quotaOf creates a ResourceQuota, and waits until the API server enforces it.
func quotaOf(ctx context.Context, namespace string, name corev1.ResourceName, limit int64) *corev1.ResourceQuota {
	GinkgoHelper()
	quota := &corev1.ResourceQuota{
		Namespace: namespace, Name: "quota",
		Spec: corev1.ResourceQuotaSpec{Hard: corev1.ResourceList{name: *resource.NewQuantity(limit, resource.DecimalSI)}},
	}
	create(ctx, quota)
	Eventually(func() corev1.ResourceList {
		// The quota controller may not have discovered KICK's kinds yet, and counts again only when a limit changes.
		change(ctx, quota, func(q *corev1.ResourceQuota) {
			q.Spec.Hard[corev1.ResourceServices] = *resource.NewQuantity(q.Spec.Hard.Name(corev1.ResourceServices, "").Value()+1, resource.DecimalSI)
		})
		return quota.Status.Used
	}).WithContext(ctx).WithPolling(time.Second).Should(HaveKey(name))
	return quota
}

// webhookThatIsDown refuses the writes of a resource of KICK in one namespace. Its Service does not exist.
func webhookThatIsDown(ctx context.Context, namespace, resource string) client.Object {
	GinkgoHelper()
	configuration := &admissionregistrationv1.ValidatingWebhookConfiguration{
		Name: namespace,
		Webhooks: []admissionregistrationv1.ValidatingWebhook{{
			Name: "down.example.com", AdmissionReviewVersions: []string{"v1"}, SideEffects: new(admissionregistrationv1.SideEffectClassNone),
			ClientConfig: admissionregistrationv1.WebhookClientConfig{
				Service: &admissionregistrationv1.ServiceReference{Namespace: namespace, Name: "down"},
			},
			NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: namespace}},
			TimeoutSeconds:    new(int32(1)),
			Rules: []admissionregistrationv1.RuleWithOperations{{
				Operations: []admissionregistrationv1.OperationType{admissionregistrationv1.Create, admissionregistrationv1.Update},
				APIGroups:  []string{v1alpha1.GroupVersion.Group}, APIVersions: []string{"*"}, Resources: []string{resource},
			}},
		}},
	}
	create(ctx, configuration)
	DeferCleanup(func(ctx SpecContext) { Expect(client.IgnoreNotFound(k8s.Delete(ctx, configuration))).To(Succeed()) })
	awaitSecondAfter(configuration.CreationTimestamp.Add(time.Second)) // The API server reads its webhooks from a cache.
	return configuration
}

func stderrOf(ctx context.Context, arguments ...string) string {
	_, stderr, _ := kick(ctx, arguments...)
	return stderr
}

var _ = Describe("When KICK cannot do its work", func() {
	DescribeTable("the workload, the metrics and the plugin show the cause, and KICK catches up",
		func(ctx SpecContext, cause string, requestExists bool, refuse func(context.Context, string) client.Object) {
			namespace := newNamespace(ctx)
			source := secret(namespace, "db", "1")
			w := deployment(namespace, "web", envFromSecret("db"))
			create(ctx, source, w)
			waitForRollouts(ctx, w)
			obstacle := refuse(ctx, namespace)
			create(ctx, selectAllPolicy(namespace))
			nextSecond()
			rewrite(ctx, source, "2")

			Eventually(warningsOn).WithContext(ctx).WithArguments(w, "KickError").Should(ContainElement(ContainSubstring(cause)))
			Expect(scrape(ctx, leader(ctx))).To(ContainSubstring(`kick_namespace_oldest_unprocessed_seconds{workload_namespace="` + namespace))
			Expect(stderrOf(ctx, "status", "-n", namespace)).To(ContainSubstring(cause))
			Expect(pluginOutput(ctx, "explain", "deployment/web", "-n", namespace)).
				To(And(ContainSubstring("is not being processed by KICK"), ContainSubstring(cause)))
			Expect(pluginFails(ctx, "doctor")).To(ContainSubstring(cause))
			editor := bindUserRole(ctx, namespace, "editor", "edit")
			if requestExists {
				keepsWaiting(ctx, waitOn(w, editor...), "KICK cannot", "waiting for KICK to process the change")
			} else { // An editor asks KICK by a dry run of a request, which the quota refuses too.
				Expect(waitFails(ctx, w, editor...)).To(ContainSubstring("KICK cannot"))
			}
			Expect(stderrOf(ctx, append(editor, "scan", "--namespaces", namespace)...)).To(ContainSubstring("KICK cannot"))
			Expect(pluginFails(ctx, append(editor, "doctor", "-n", namespace)...)).To(ContainSubstring("KICK cannot"))
			Expect(pluginOutput(ctx, "status", "-n", namespace, "-o", "json")).To(ContainSubstring(cause))
			Expect(pluginOutput(ctx, "scan", "-n", namespace, "-o", "json")).To(ContainSubstring(cause))
			Expect(stderrOf(ctx, append(editor, "status", "-A")...)).To(ContainSubstring("cannot tell whether KICK does all its work"))
			Expect(stderrOf(ctx, "status", "-n", "default")).NotTo(ContainSubstring(namespace))
			Expect(stderrOf(ctx, "scan", "--namespaces", "default")).NotTo(ContainSubstring(namespace))
			elsewhere, _, _ := kick(ctx, "doctor", "-n", "default")
			Expect(elsewhere).NotTo(ContainSubstring(namespace))

			Expect(k8s.Delete(ctx, obstacle)).To(Succeed())
			waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
			expectRestarts(ctx, 1, w)
			Eventually(stderrOf).WithContext(ctx).WithArguments("status", "-n", namespace).ShouldNot(ContainSubstring(cause))
		},
		Entry("a quota refuses requests", "exceeded quota", false, func(ctx context.Context, namespace string) client.Object {
			return quotaOf(ctx, namespace, "count/kickrequests.kick.dev", 0)
		}, NodeTimeout(3*pollTimeout)),
		Entry("a webhook that is down refuses their status", "down.example.com", true, func(ctx context.Context, namespace string) client.Object {
			return webhookThatIsDown(ctx, namespace, "kickrequests/status")
		}, NodeTimeout(3*pollTimeout)),
	)

	DescribeTable("the metrics and the plugin show that the API server cannot call the webhooks",
		func(ctx SpecContext, configuration, field, value, cause string) {
			path := "/webhooks/1/clientConfig/" + field
			set := func(ctx context.Context, value string) {
				kubectl(ctx, "patch", configuration, release, "--type=json", "-p", fmt.Sprintf(`[{"op": "add", "path": %q, "value": %q}]`, path, value))
			}
			const injection = "cert-manager.io/inject-ca-from"
			get := func(path string) string {
				return kubectl(ctx, "get", configuration, release, "-o", "jsonpath={"+path+"}")
			}
			injectFrom := get(".metadata.annotations." + strings.ReplaceAll(injection, ".", `\.`))
			before := get(".webhooks[1].clientConfig." + strings.ReplaceAll(field, "/", "."))
			kubectl(ctx, "annotate", configuration, release, injection+"-")
			repair := func(ctx context.Context) {
				set(ctx, before)
				kubectl(ctx, "annotate", "--overwrite", configuration, release, injection+"="+injectFrom)
			}
			DeferCleanup(repair)
			set(ctx, value)

			Eventually(stderrOf).WithContext(ctx).WithArguments("status", "-A").
				Should(And(ContainSubstring("passes every freeze"), ContainSubstring(cause)))
			Expect(scrape(ctx, leader(ctx))).To(MatchRegexp(`kick_oldest_unprocessed_seconds [1-9]`))
			repair(ctx)
			Eventually(stderrOf).WithContext(ctx).WithArguments("status", "-A").ShouldNot(ContainSubstring("passes every freeze"))
		},
		Entry("a caBundle is wrong", "validatingwebhookconfiguration", "caBundle", "d3Jvbmc=", "caBundle", NodeTimeout(2*pollTimeout)),
		Entry("the Service is gone", "mutatingwebhookconfiguration", "service/name", "gone", "gone", longSpec, NodeTimeout(2*pollTimeout)),
	)

	It("the plugin notices if KICK cannot even publish its failures", longSpec, func(ctx SpecContext) {
		const silent = "cannot write the Lease kick-failures"
		quota := quotaOf(ctx, kickNamespace, "count/leases.coordination.k8s.io", 0)
		DeferCleanup(func(ctx SpecContext) { Expect(client.IgnoreNotFound(k8s.Delete(ctx, quota))).To(Succeed()) })
		kubectl(ctx, "delete", "lease", "kick-failures", "-n", kickNamespace, "--ignore-not-found")
		Eventually(stderrOf).WithContext(ctx).WithTimeout(2*pollTimeout).WithArguments("status", "-A").Should(ContainSubstring(silent))
		Expect(pluginFails(ctx, "doctor")).To(ContainSubstring(silent))

		Expect(k8s.Delete(ctx, quota)).To(Succeed())
		Eventually(stderrOf).WithContext(ctx).WithArguments("status", "-A").ShouldNot(ContainSubstring(silent))
	}, NodeTimeout(4*pollTimeout))

	It("every command says that KICK is switched off", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		viewer := bindUserRole(ctx, namespace, "viewer", "view")
		editor := bindUserRole(ctx, namespace, "editor", "edit")
		DeferCleanup(func(ctx SpecContext) { scaleKick(ctx, 2) })
		scaleKick(ctx, 0)
		rewrite(ctx, source, "2")
		Expect(k8s.Patch(ctx, copyOf(w), restartPatch("direct"), client.DryRunAll)).To(Succeed(), "kubectl rollout restart works")
		for _, command := range [][]string{{"status"}, {"explain", "deployment/web"}, {"explain", "secret/db"}, {"scan"}, {"timeline"}} {
			Expect(stderrOf(ctx, append(command, "-n", namespace)...)).To(HavePrefix("Warning: KICK is not running: it is switched off"))
		}
		Expect(pluginFails(ctx, "doctor")).To(And(ContainSubstring("KICK is switched off"), Not(ContainSubstring("logs"))))
		Eventually(func() string { return stderrOf(ctx, append(viewer, "status", "-n", namespace)...) }).WithContext(ctx).
			Should(HavePrefix("Warning: KICK is not running"))
		Expect(stderrOf(ctx, append(editor, "status", "-n", namespace)...)).To(HavePrefix("Warning: KICK is not running"))
		for _, user := range [][]string{viewer, editor} { // They see only the finished request, which lacks the change.
			Expect(pluginOutput(ctx, append(user, "explain", "deployment/web", "-n", namespace)...)).To(ContainSubstring("cannot be verified"))
		}

		scaleKick(ctx, 2)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		Expect(stderrOf(ctx, "status", "-n", namespace)).NotTo(ContainSubstring("not running"))
	}, NodeTimeout(3*pollTimeout))
})

var _ = Describe("A deleted ledger", func() {
	It("is written again at once", func(ctx SpecContext) {
		namespace, _, _ := adoptedWeb(ctx)
		ledgerOf := func() (found *v1alpha1.KickLedger) {
			var list v1alpha1.KickLedgerList
			Expect(k8s.List(ctx, &list, client.InNamespace(kickNamespace))).To(Succeed())
			for i := range list.Items {
				if list.Items[i].SourceNamespace == namespace && len(list.Items[i].Records) > 0 { // Trials have a ledger of their own.
					found = &list.Items[i]
				}
			}
			return found
		}
		deleted := ledgerOf()
		Expect(k8s.Delete(ctx, deleted)).To(Succeed())
		Eventually(ledgerOf).WithContext(ctx).ShouldNot(BeNil())
		Expect(ledgerOf().Records).To(HaveLen(len(deleted.Records)))
	}, NodeTimeout(2*pollTimeout))
})

var _ = Describe("A suspension", func() {
	It("warns if Flux is going to remove it", func(ctx SpecContext) {
		policy := selectAllPolicy(newNamespace(ctx))
		kubectl(ctx, "apply", "--server-side", "--field-manager=kustomize-controller", "-f", manifest(policy))
		suspend := func(flags ...string) error {
			_, err := bed.Kubectl(ctx, append([]string{"patch", "kickpolicy", policy.Name, "-n", policy.Namespace, "--type=merge",
				"-p", `{"spec": {"suspend": true}}`, "--dry-run=server", "--warnings-as-errors"}, flags...)...)
			return err
		}
		Eventually(suspend).WithContext(ctx).Should(MatchError(ContainSubstring("--field-manager=flux-client-side-apply")))
		Expect(suspend("--field-manager=flux-client-side-apply")).To(Or(Succeed(), Not(MatchError(ContainSubstring("Flux")))))
	}, NodeTimeout(pollTimeout))

	It("says which restarts it does not stop", func(ctx SpecContext) {
		namespace, _, _ := adoptedWeb(ctx)
		suspended := selectAllPolicy(namespace)
		suspended.Name = "stop"
		suspended.Spec.Suspend = true
		_, err := bed.Kubectl(ctx, "apply", "--warnings-as-errors", "-f", manifest(suspended))
		Expect(err).To(MatchError(ContainSubstring("spec.suspend: true has no effect")))
		Eventually(func(g Gomega) {
			refresh(ctx, suspended)
			g.Expect(meta.FindStatusCondition(suspended.Status.Conditions, v1alpha1.ConditionReady)).
				To(HaveField("Message", MatchRegexp(`no effect on \d+ of \d+ workloads?.*Deny window`)))
		}).WithContext(ctx).Should(Succeed())
		Expect(stderrOf(ctx, "status", "-n", namespace)).To(ContainSubstring("Suspended"))
		doctor, _, _ := kick(ctx, "doctor")
		Expect(doctor).To(MatchRegexp(`WARNING +Policies +KickPolicy %s/stop is suspended.*no effect on \d+ of`, namespace))

		patch := []string{"patch", "kickpolicy", "stop", "-n", namespace, "--type=merge", "-p"}
		kubectl(ctx, append(patch, `{"spec": {"suspend": false}}`)...)
		Eventually(func() error { // This webhook fails open, so a slow answer has no warning.
			_, err := bed.Kubectl(ctx, append(patch, `{"spec": {"suspend": true}}`, "--dry-run=server", "--warnings-as-errors")...)
			return err
		}).WithContext(ctx).Should(MatchError(ContainSubstring("spec.suspend: true has no effect")), "an update that only suspends")
	}, NodeTimeout(2*pollTimeout))
})

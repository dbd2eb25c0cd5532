//go:build cluster

package integration

import (
	"context"
	"net/http"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	reporting "github.com/kick-dev/kick/internal/report"
	"github.com/kick-dev/kick/test/testbed"
)

// staleBehindSuspension returns a namespace with two workloads whose Pods are older than their ConfigMaps.
func staleBehindSuspension(ctx context.Context) (namespace string) {
	GinkgoHelper()
	namespace = newNamespace(ctx)
	first := configMap(namespace, "first", "1")
	second := configMap(namespace, "second", "1")
	api := deployment(namespace, "api", envFromConfigMap("first"))
	web := deployment(namespace, "web", envFromConfigMap("second"))
	adopted(ctx, namespace, first, second, api, web)
	change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
	nextSecond()
	rewrite(ctx, first, "2")
	rewrite(ctx, second, "2")
	waitForPhase(ctx, v1alpha1.PhaseWaitingForGate, api, web)
	return namespace
}

var _ = Describe("In several namespaces,", func() {
	It("timeline shows what it can, if a namespace is missing or forbidden", func(ctx SpecContext) {
		shop, source, web := adoptedWeb(ctx)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, web)
		const planted = "an event that no KickRequest shows"
		create(ctx, &corev1.Event{
			ObjectMeta: metadata(shop, "planted"), Type: corev1.EventTypeWarning, Reason: reporting.EventKickFailed, Message: planted,
			InvolvedObject: corev1.ObjectReference{APIVersion: "apps/v1", Kind: "Deployment", Namespace: shop, Name: "web", UID: web.UID},
		})
		ofShop := And(ContainSubstring("deployment/web"), ContainSubstring(planted))

		out, stderr, err := kick(ctx, "timeline", "--namespaces", shop+",gone")
		Expect(err).NotTo(HaveOccurred(), stderr)
		Expect(out).To(ofShop)
		Expect(stderr).To(ContainSubstring("Warning: namespace gone was not found"))

		other := newNamespace(ctx)
		asViewer := append(bindUserRole(ctx, shop, "victor", "view"), "timeline", "--namespaces", other+","+shop)
		out, stderr, err = kick(ctx, append(asViewer, "-l", "app=web")...)
		Expect(err).To(HaveOccurred())
		Expect(out).To(ofShop)
		Expect(stderr).To(ContainSubstring("list KickRequests in namespace " + other))

		create(ctx, &rbacv1.Role{ObjectMeta: metadata(other, "requests"), Rules: []rbacv1.PolicyRule{
			{APIGroups: []string{v1alpha1.GroupVersion.Group}, Resources: []string{"kickrequests"}, Verbs: []string{"list"}},
		}})
		kubectl(ctx, "create", "rolebinding", "victor", "-n", other, "--role=requests", "--user=victor")
		Eventually(func() error {
			out, stderr, err = kick(ctx, asViewer...)
			return err
		}).WithContext(ctx).Should(Succeed())
		Expect(out).To(ofShop)
		Expect(stderr).To(ContainSubstring("Not seen: events in namespace " + other))
	}, NodeTimeout(pollTimeout*2))

	It("status watches a namespace that does not exist yet", func(ctx SpecContext) {
		preview := newNamespace(ctx) + "-preview"
		watch := startPlugin(ctx, "status", "-w", "-n", preview)
		watch.prints(ctx, "Warning: namespace "+preview+" was not found")

		namespace := &corev1.Namespace{Name: preview}
		create(ctx, namespace)
		DeferCleanup(func(ctx context.Context) error { return k8s.Delete(ctx, namespace) })
		source := secret(preview, "db", "1")
		adopted(ctx, preview, source, deployment(preview, "web", envFromSecret("db")))
		rewrite(ctx, source, "2")
		watch.prints(ctx, "deployment/web")
	}, NodeTimeout(pollTimeout*2))

	It("scan -A tries one dry run in each namespace that refuses it, and still asks in the others", func(ctx SpecContext) {
		refusing := staleBehindSuspension(ctx)
		allowing := staleBehindSuspension(ctx)
		user := "auditor-of-" + refusing
		kubectl(ctx, "create", "clusterrolebinding", user, "--clusterrole=view", "--user", user)
		DeferCleanup(func(ctx context.Context) { kubectl(ctx, "delete", "clusterrolebinding", user) })
		asUser := bindUserRole(ctx, allowing, user, "kick-restart")
		Eventually(func() error {
			_, _, err := kick(ctx, append(asUser, "restart", "deployment/web", "--dry-run", "-n", allowing)...)
			return err
		}).WithContext(ctx).Should(Succeed())

		from := bed.Audit().Mark()
		Expect(pluginOutput(ctx, append(asUser, "scan", "-A", "-o", "json")...)).To(ContainSubstring(refusing))
		dryRunsIn := func(namespace string) ([]testbed.AuditEvent, error) {
			return bed.Audit().Events(testbed.AuditFilter{User: user, Verb: "patch", Namespace: namespace, From: from})
		}
		Eventually(dryRunsIn).WithContext(ctx).WithArguments(allowing).Should(ContainElements(HaveField("Name", "deployment-api"), HaveField("Name", "deployment-web")))
		Eventually(dryRunsIn).WithContext(ctx).WithArguments(refusing).ShouldNot(BeEmpty())
		Expect(dryRunsIn(refusing)).To(ConsistOf(HaveField("Code", http.StatusForbidden)))
	}, NodeTimeout(pollTimeout*3))
})

//go:build cluster

package integration

import (
	"context"
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

// applyRedirectPolicy creates a policy that redirects the restarts of some workloads called web, and waits until the replicas know it.
func applyRedirectPolicy(ctx context.Context, schedule v1alpha1.Schedule, workloads ...client.Object) *v1alpha1.KickPolicy {
	GinkgoHelper()
	w := workloads[0]
	policy := policyForLabel(w.GetNamespace(), "web")
	policy.Spec.Guard = v1alpha1.GuardRedirect
	policy.Spec.Schedule = schedule
	create(ctx, policy)
	create(ctx, workloads...)
	waitForRollouts(ctx, workloads...)
	warned := &warnings{}
	config := bed.RESTConfig()
	config.WarningHandler = warned
	Eventually(func(g Gomega) {
		warned.texts = nil
		probe := copyOf(w)
		g.Expect(clientOf(config).Patch(ctx, probe, restartPatch("probe"), client.DryRunAll)).To(Succeed())
		g.Expect(warned.texts).To(ConsistOf(MatchRegexp(`^KICK restarts this (when KickPolicy web allows it|at \S+, when KickPolicy/web opens)`)))
		g.Expect(probe.GetGeneration()).To(Equal(w.GetGeneration()), "a dry run shows no difference")
	}).WithContext(ctx).MustPassRepeatedly(4).Should(Succeed())
	nextSecond()
	return policy
}

// redirectedUser waits until a workload has no annotation of a redirected restart, and returns the user in its request, empty for none.
func redirectedUser(ctx context.Context, w client.Object) string {
	GinkgoHelper()
	Eventually(func() map[string]string {
		refresh(ctx, w)
		return w.GetAnnotations()
	}).WithContext(ctx).ShouldNot(HaveKey(restartannotation.RedirectKey))
	found, err := requestOf(ctx, w)
	Expect(client.IgnoreNotFound(err)).To(Succeed())
	if found.Spec.Manual == nil {
		return ""
	}
	return found.Spec.Manual.RequestedBy
}

var _ = Describe("The guard Redirect", func() {
	night, _ := nextNight()

	It("has KICK restart every kind in the user's name, and leaves no drift", onEveryVersion, func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		all := []client.Object{deployment(namespace, "web"), statefulSet(namespace, "web"), daemonSet(namespace, "web")}
		policy := applyRedirectPolicy(ctx, v1alpha1.Schedule{}, all...)
		for _, w := range all {
			Expect(redirectedUser(ctx, w)).To(BeEmpty())
			rolloutRestart(ctx, w)
			waitSucceeds(ctx, w)
			Expect(revisions(ctx, w)).To(Equal(2))
			Expect(redirectedUser(ctx, w)).To(Equal("admin"))
			Expect(existingRequest(ctx, w).Status.CurrentRollout).To(HaveField("Stamp", stampOf(ctx, w)))
		}

		By("blocking the next restart at a closed window")
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = night })
		Eventually(func() []v1alpha1.Opening { refresh(ctx, policy); return policy.Status.NextOpenings }).WithContext(ctx).ShouldNot(BeEmpty())
		nextSecond()
		for _, w := range all {
			Expect(as(nonExemptUser).Patch(ctx, copyOf(w), restartPatch("button"), client.FieldOwner("button"))).To(Succeed())
			blocked(ctx, v1alpha1.ReasonOutsideSchedule, w)
			Expect(redirectedUser(ctx, w)).To(Equal(nonExemptUser))
			Expect(w.GetManagedFields()).To(And(ContainElement(HaveField("Manager", v1alpha1.FieldManager)),
				Not(ContainElement(HaveField("Manager", BeElementOf("button", "kubectl-rollout"))))))
		}
		expectRestarts(ctx, 1, all...)
	}, NodeTimeout(pollTimeout*3))

	It("accepts a redirected restart once, and only from a stored write of that user", func(ctx SpecContext) {
		w := deployment(newNamespace(ctx), "web")
		applyRedirectPolicy(ctx, night, w)
		stored := copyOf(w)
		Expect(as("alice").Patch(ctx, stored, restartPatch("first"))).To(Succeed())
		Expect(redirectedUser(ctx, w)).To(Equal("alice"))

		By("keeping it when a later admission step refuses another restart")
		rule := rawManifest(`
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: not-bert}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [deployments]}]}
  validations: [{expression: 'request.userInfo.username != "bert"'}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: not-bert}
spec: {policyName: not-bert, validationActions: [Deny]}
`)
		kubectl(ctx, "apply", "-f", rule)
		DeferCleanup(func(ctx SpecContext) { kubectl(ctx, "delete", "-f", rule) })
		bert := as("bert")
		Eventually(func() error { return bert.Patch(ctx, copyOf(w), restartPatch("x"), client.DryRunAll) }).WithContext(ctx).ShouldNot(Succeed())
		Expect(bert.Patch(ctx, copyOf(w), restartPatch("x"))).To(MatchError(ContainSubstring("not-bert")))
		Expect(redirectedUser(ctx, w)).To(Equal("alice"))

		By("ignoring the same restartedAt, a replayed redirect annotation and a forged one")
		Expect(pluginOutput(ctx, "restart", "deployment/web", "-n", w.Namespace, "--withdraw")).To(ContainSubstring("withdrew the restart that alice"))
		Expect(as("alice").Patch(ctx, copyOf(w), restartPatch("first"))).To(Succeed())
		Expect(redirectedUser(ctx, w)).To(BeEmpty())
		forged, err := restartannotation.NewRedirect("olga", "second", time.Now()).Sign([]byte("another key"), w.UID)
		Expect(err).NotTo(HaveOccurred())
		for _, text := range []string{stored.GetAnnotations()[restartannotation.RedirectKey], forged} {
			change(ctx, w, func(d *appsv1.Deployment) {
				metav1.SetMetaDataAnnotation(&d.ObjectMeta, restartannotation.RedirectKey, text)
			})
			Expect(redirectedUser(ctx, w)).To(BeEmpty(), text)
		}

		By("redirecting Rancher's annotation")
		Expect(as("rita").Patch(ctx, copyOf(w), client.RawPatch(types.MergePatchType,
			[]byte(`{"spec": {"template": {"metadata": {"annotations": {"cattle.io/timestamp": "2026-08-06T12:00:00Z"}}}}}`)))).To(Succeed())
		Expect(redirectedUser(ctx, w)).To(Equal("rita"))

		for user, key := range map[string]string{"olga": "openshift.openshift.io/restartedAt", "abe": "aptakube.com/restartedAt"} {
			By("redirecting " + key)
			Expect(as(user).Patch(ctx, copyOf(w), client.RawPatch(types.MergePatchType,
				fmt.Appendf(nil, `{"spec": {"template": {"metadata": {"annotations": {%q: %q}}}}}`, key, user)))).To(Succeed())
			Expect(redirectedUser(ctx, w)).To(Equal(user))
		}

		By("redirecting a Redeploy that sets restartedAt too")
		both := `{"cattle.io/timestamp": "2026-08-06T13:00:00Z", "` + v1alpha1.RestartedAtAnnotation + `": "2026-08-06T13:00:00Z"}`
		Expect(as("ravi").Patch(ctx, copyOf(w), client.RawPatch(types.MergePatchType,
			[]byte(`{"spec": {"template": {"metadata": {"annotations": `+both+`}}}}`)))).To(Succeed())
		Expect(redirectedUser(ctx, w)).To(Equal("ravi"))
		expectRestarts(ctx, 0, w)
	}, NodeTimeout(pollTimeout*2))

	It("restarts once for the value in a chart, whatever is redirected in between", func(ctx SpecContext) {
		w := deployment(newNamespace(ctx), "web")
		applyRedirectPolicy(ctx, v1alpha1.Schedule{}, w)
		upgrade := func(value string) {
			Expect(k8s.Patch(ctx, copyOf(w), restartPatch(value), client.FieldOwner("helm"))).To(Succeed())
			waitSucceeds(ctx, w)
			nextSecond()
		}
		upgrade("monday")
		rolloutRestart(ctx, w)
		waitSucceeds(ctx, w)
		nextSecond()
		upgrade("monday")
		expectRestarts(ctx, 2, w)
		upgrade("tuesday")
		expectRestarts(ctx, 3, w)
	}, NodeTimeout(pollTimeout*2))

	It("admits deploys and rollbacks, and refuses a restart that it cannot redirect", func(ctx SpecContext) {
		w := deployment(newNamespace(ctx), "web")
		declared := w.DeepCopy()
		declared.Spec.Template.Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: "declared"}
		applyRedirectPolicy(ctx, night, w)
		_, err := bed.Kubectl(ctx, "apply", "-f", manifest(declared))
		Expect(err).To(MatchError(ContainSubstring("in a manifest")))
		Expect(restartMethods["server-side apply"](ctx, w)).To(MatchError(ContainSubstring("in a manifest")))
		Expect(restartMethods["taking the label away in the same write"](ctx, w)).To(MatchError(ContainSubstring("guard.kick.dev")))

		Expect(restartMethods["a Helm upgrade, which changes the image, too"](ctx, w)).To(Succeed())
		expectRestarts(ctx, 1, w)
		Expect(as("system:serviceaccount:"+kickNamespace+":kick").Patch(ctx, copyOf(w), restartPatch("KICK's"))).To(Succeed())
		expectRestarts(ctx, 2, w)
		kubectl(ctx, "rollout", "undo", "deployment/web", "-n", w.Namespace)
		Expect(stampOf(ctx, w)).To(Equal("upgraded"))
		Expect(redirectedUser(ctx, w)).To(BeEmpty())
	}, NodeTimeout(pollTimeout*2))

	It("admits the restart while KICK is down, when kick wait cannot succeed", longSpec, func(ctx SpecContext) {
		w := deployment(newNamespace(ctx), "web")
		applyRedirectPolicy(ctx, night, w)
		pipeline := bindUserRole(ctx, w.Namespace, "pipeline", "kick-restart")
		scaleKick(ctx, 0)
		DeferCleanup(func(ctx SpecContext) { scaleKick(ctx, 2) })
		rolloutRestart(ctx, w)
		expectRestarts(ctx, 1, w)
		Expect(redirectedUser(ctx, w)).To(BeEmpty())
		keepsWaiting(ctx, waitOn(w, pipeline...), "KICK does not answer")
	}, NodeTimeout(pollTimeout*3))
})

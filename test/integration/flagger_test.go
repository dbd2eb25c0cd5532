//go:build cluster

package integration

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// flaggerPair is the target web, which is being analysed, and its primary. Flagger tracks the Secret db, so the primary consumes a copy.
// Both consume the Secret tls directly. The garbage collector leaves the primary alone, since it does not know the kind of its owner.
func flaggerPair(ctx context.Context, namespace string) (target, primary *appsv1.Deployment) {
	GinkgoHelper()
	create(ctx, secret(namespace, "db", "1"), secret(namespace, "db-primary", "1"), secret(namespace, "tls", "1"))
	target = deployment(namespace, "web", envFromSecret("db"), envFromSecret("tls"))
	primary = deployment(namespace, "web-primary", envFromSecret("db-primary"), envFromSecret("tls"))
	primary.OwnerReferences = []metav1.OwnerReference{
		{APIVersion: "flagger.app/v1beta1", Kind: "Canary", Name: "web", UID: "canary-of-web", Controller: new(true)},
	}
	primary.Spec.Template.Annotations = map[string]string{"flagger-id": "first"}
	return target, primary
}

// waitForTemplateOnly waits until the request of a target says that the primary runs its template.
func waitForTemplateOnly(ctx context.Context, target client.Object) {
	GinkgoHelper()
	Eventually(func(g Gomega) {
		found, err := requestOf(ctx, target)
		g.Expect(err).NotTo(HaveOccurred())
		g.Expect(found.Status.Phase).To(Equal(v1alpha1.PhaseNoLongerRequired))
		g.Expect(found.Status.Ready()).To(And(
			HaveField("Reason", v1alpha1.ReasonTemplateOnly), HaveField("Message", ContainSubstring("deployment/web-primary"))))
	}).WithContext(ctx).Should(Succeed())
}

var _ = Describe("A Flagger Canary", func() {
	It("rolls out a tracked source by itself, and the webhook admits its promotion", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		target, primary := flaggerPair(ctx, namespace)
		target.Spec.Template.Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: "from a manifest"}
		adopted(ctx, namespace, target, primary)
		applyGuardPolicy(ctx, primary)
		rewrite(ctx, secret(namespace, "db", ""), "2")
		barrier(ctx, namespace)
		waitForTemplateOnly(ctx, target)

		By("promoting the copy and the template, with the target's restartedAt")
		policy := selectAllPolicy(namespace)
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true }) // No restart can come between the two writes.
		Eventually(func() int64 { refresh(ctx, policy); return policy.Generation - policy.Status.ObservedGeneration }).
			WithContext(ctx).Should(BeZero())
		rewrite(ctx, secret(namespace, "db-primary", ""), "2")
		blocked(ctx, v1alpha1.ReasonPolicySuspended, primary)
		nextSecond()
		change(ctx, primary, func(d *appsv1.Deployment) {
			d.Spec.Template.Annotations = map[string]string{"flagger-id": "second", v1alpha1.RestartedAtAnnotation: "from a manifest"}
		})
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = false })
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, primary)
		expectRestarts(ctx, 1, primary)
		Expect(revisions(ctx, target)).To(Equal(1))
	}, NodeTimeout(pollTimeout*3))

	It("has only its primary restarted for an untracked source", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		target, primary := flaggerPair(ctx, namespace)
		adopted(ctx, namespace, target, primary)
		rewrite(ctx, secret(namespace, "tls", ""), "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, primary)
		waitForTemplateOnly(ctx, target)
		expectRestarts(ctx, 1, primary)
		expectRestarts(ctx, 0, target)
		Expect(k8s.Patch(ctx, copyOf(target), restartPatch("by hand"))).To(
			MatchError(HaveSuffix("kubectl kick restart deployment/web-primary -n " + namespace)))
	}, NodeTimeout(pollTimeout*3))

	It("gives its primary the declarations of the target", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		target, primary := flaggerPair(ctx, namespace)
		licence := secret(namespace, "licence", "1")
		adopted(ctx, namespace, licence, target, primary)
		nextSecond()
		rewrite(ctx, licence, "2")
		annotateManually(ctx, target, "deployment", sourceref.ExtraSources+"=secret/licence,secret/db")
		expectRestarts(ctx, 1, primary)
		Expect(pluginOutput(ctx, "explain", kubectlName(primary), "-n", namespace)).To(And(
			MatchRegexp(`secret/licence .* yes `), Not(ContainSubstring("secret/db "))))

		By("waiting for a rotation")
		rewrite(ctx, licence, "3")
		pluginOutput(ctx, "wait", kubectlName(primary), "-n", namespace)
		Expect(revisions(ctx, primary)).To(Equal(3))
		expectRestarts(ctx, 0, target)
	}, NodeTimeout(pollTimeout*3))

	It("gives its primary the annotations of Reloader and the GitOps owner of the target", func(ctx SpecContext) {
		installGitOps(ctx, fluxKinds...)
		namespace := newNamespace(ctx)
		target, primary := flaggerPair(ctx, namespace)
		licence := secret(namespace, "licence", "1")
		create(ctx, licence, withAnnotations(target, reloaderSecrets, "lic.*,db"), primary)
		waitForRollouts(ctx, target, primary)
		flux := fluxOwner(ctx, kustomizations, newNamespace(ctx), target)
		change(ctx, flux, withField(true, "spec", "suspend"))
		policy := gitOpsPolicy(namespace, v1alpha1.ProviderFlux)
		policy.Spec.Discovery.Honor = []v1alpha1.Tool{v1alpha1.Reloader}
		create(ctx, policy)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, primary)
		rewrite(ctx, secret(namespace, "db", ""), "2")
		rewrite(ctx, licence, "2")
		Expect(waitForGitOpsReason(ctx, primary, forSync, v1alpha1.ReasonOwnerSuspended).Status.Causes).To(ConsistOf(HaveField("Name", "licence")))
		Expect(pluginOutput(ctx, "explain", kubectlName(primary), "-n", namespace)).To(ContainSubstring("spec.suspend"))
		change(ctx, flux, withField(false, "spec", "suspend"))
		report(ctx, flux, ready(target))
		expectRestarts(ctx, 1, primary)
	}, NodeTimeout(pollTimeout*3))

	It("gets warnings if a policy selects the target alone", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		target, primary := flaggerPair(ctx, namespace)
		create(ctx, target, primary)
		warned := &warnings{}
		config := bed.RESTConfig()
		config.WarningHandler = warned
		user := clientOf(config)
		Eventually(func(g Gomega) {
			warned.texts = nil
			g.Expect(user.Create(ctx, policyForLabel(namespace, "web"), client.DryRunAll)).To(Succeed())
			g.Expect(warned.texts).To(ContainElement(ContainSubstring("deployment/web-primary (for deployment/web)")))
		}).WithContext(ctx).Should(Succeed())
		create(ctx, policyForLabel(namespace, "web"))
		Eventually(func(g Gomega) {
			warned.texts = nil
			g.Expect(user.Patch(ctx, copyOf(target), restartPatch("by hand"), client.DryRunAll)).To(Succeed())
			g.Expect(warned.texts).To(ConsistOf(HavePrefix("deployment/web-primary uses this Pod template")))
		}).WithContext(ctx).Should(Succeed())
	}, NodeTimeout(pollTimeout))
})

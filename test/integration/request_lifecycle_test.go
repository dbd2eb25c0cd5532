//go:build cluster

package integration

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// denyRestartsPolicy is an admission policy that refuses every restart in a namespace.
func denyRestartsPolicy(namespace string) (*admissionv1.ValidatingAdmissionPolicy, *admissionv1.ValidatingAdmissionPolicyBinding) {
	fail := admissionv1.Fail
	policy := &admissionv1.ValidatingAdmissionPolicy{
		Name: "no-stamps-" + namespace,
		Spec: admissionv1.ValidatingAdmissionPolicySpec{
			FailurePolicy: &fail,
			MatchConstraints: &admissionv1.MatchResources{
				NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: namespace}},
				ResourceRules: []admissionv1.NamedRuleWithOperations{{
					Operations: []admissionv1.OperationType{admissionv1.Update},
					APIGroups:  []string{"apps"}, APIVersions: []string{"v1"},
					Resources: []string{"deployments"}}},
			},
			Validations: []admissionv1.Validation{{
				Expression: `!has(object.spec.template.metadata.annotations) ||
					!("kubectl.kubernetes.io/restartedAt" in object.spec.template.metadata.annotations)`,
				Message: "no restarts today",
			}},
		},
	}
	binding := &admissionv1.ValidatingAdmissionPolicyBinding{
		Name: policy.Name,
		Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{
			PolicyName: policy.Name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny},
		},
	}
	return policy, binding
}

var _ = Describe("A restart that admission refuses", func() {
	It("stalls the request with the refusal, and is written once it is admitted", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		policy, binding := denyRestartsPolicy(namespace)
		create(ctx, policy, binding)
		DeferCleanup(func(ctx SpecContext) {
			Expect(client.IgnoreNotFound(k8s.Delete(ctx, policy))).To(Succeed())
			Expect(client.IgnoreNotFound(k8s.Delete(ctx, binding))).To(Succeed())
		})
		Eventually(func(g Gomega) { // the API server takes a moment to enforce it
			refresh(ctx, w)
			try := w.DeepCopy()
			try.Spec.Template.Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: "x"}
			g.Expect(k8s.Update(ctx, try, client.DryRunAll)).To(MatchError(ContainSubstring("no restarts today")))
		}).WithContext(ctx).Should(Succeed())

		rewrite(ctx, source, "2")
		Eventually(func(g Gomega) {
			found, err := requestOf(ctx, w)
			g.Expect(err).NotTo(HaveOccurred())
			stalled := meta.FindStatusCondition(found.Status.Conditions, v1alpha1.ConditionStalled)
			g.Expect(stalled).NotTo(BeNil())
			g.Expect(stalled.Status).To(Equal(metav1.ConditionTrue))
			g.Expect(stalled.Reason).To(Equal(v1alpha1.ReasonRestartDenied))
			g.Expect(stalled.Message).To(ContainSubstring("no restarts today"))
			g.Expect(found.Status.Phase).To(Equal(v1alpha1.PhaseExecuting))
		}).WithContext(ctx).Should(Succeed())
		expectRestarts(ctx, 0, w)

		Expect(k8s.Delete(ctx, binding)).To(Succeed())
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))
})

// recreateOrphaningPods deletes a workload without its Pods and creates another of its name, which takes them over.
func recreateOrphaningPods(ctx SpecContext, w, again client.Object) {
	GinkgoHelper()
	Expect(k8s.Delete(ctx, w, client.PropagationPolicy(metav1.DeletePropagationOrphan))).To(Succeed())
	Eventually(func() bool { return errors.IsNotFound(k8s.Get(ctx, client.ObjectKeyFromObject(w), w)) }).WithContext(ctx).Should(BeTrue())
	create(ctx, again)
	waitForRollouts(ctx, again)
}

var _ = Describe("A request", func() {
	It("of a workload that was replaced by another of its name is replaced too", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		again := deployment(namespace, "web", envFromSecret("db"))
		recreateOrphaningPods(ctx, w, again)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, again)
		found := existingRequest(ctx, again)
		Expect(found.Spec.TargetRef.UID).To(Equal(again.UID))
	}, NodeTimeout(pollTimeout*2))

	It("that waits is made again for a workload that takes over the Pods", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		set := statefulSet(namespace, "db", envFromSecret("db"))
		adopted(ctx, namespace, source, w, set)
		policy := selectAllPolicy(namespace)
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseWaitingForGate, w, set)
		nextSecond() // They are younger than the change then.
		again := deployment(namespace, "web", envFromSecret("db"))
		setAgain := statefulSet(namespace, "db", envFromSecret("db"))
		recreateOrphaningPods(ctx, w, again)
		recreateOrphaningPods(ctx, set, setAgain)
		waitForPhase(ctx, v1alpha1.PhaseWaitingForGate, again, setAgain)
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = false })
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, again, setAgain)
		expectRestarts(ctx, 1, again, setAgain)
	}, NodeTimeout(pollTimeout*2))

	It("that a user deletes comes back if its workload is stale", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		policy := selectAllPolicy(namespace)
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseWaitingForGate, w)
		found := existingRequest(ctx, w)
		Expect(k8s.Delete(ctx, found)).To(Succeed())
		Eventually(func(g Gomega) {
			next, err := requestOf(ctx, w)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(next.UID).NotTo(Equal(found.UID))
			g.Expect(next.Status.Phase).To(Equal(v1alpha1.PhaseWaitingForGate))
		}).WithContext(ctx).Should(Succeed())
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = false })
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))

	It("ends when no policy manages its workload any more", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		policy := selectAllPolicy(namespace)
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseWaitingForGate, w)
		Expect(k8s.Delete(ctx, policy)).To(Succeed())
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		expectRestarts(ctx, 0, w)
		create(ctx, selectAllPolicy(namespace))
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))

	It("is deleted some time after its end", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		configureKick(ctx, "requestTTL=1s")
		Eventually(func() bool {
			_, err := requestOf(ctx, w)
			return errors.IsNotFound(err)
		}).WithContext(ctx).Should(BeTrue())
		rewrite(ctx, source, "2")
		Eventually(func() int { return revisions(ctx, w) }).WithContext(ctx).Should(Equal(2))
		Eventually(func() bool {
			_, err := requestOf(ctx, w)
			return errors.IsNotFound(err)
		}).WithContext(ctx).Should(BeTrue())
		configureKick(ctx, "requestTTL=24h")
		barrier(ctx, namespace)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*3))
})

var _ = Describe("A scaler that writes the workload all the time", func() {
	It("neither blocks the restart nor is overwritten by it", func(ctx SpecContext) {
		_, source, w := adoptedWeb(ctx)
		keep(ctx, w)
		rewrite(ctx, source, "2")
		replicas := int32(1)
		polls := 0
		next := 0
		Eventually(func(g Gomega) {
			// The scaler slows down by degrees, because a restart waits for a moment in which all Pods are available.
			if polls++; polls > next {
				replicas = replicas%4 + 1
				next = polls + polls/8
				change(ctx, w, func(d *appsv1.Deployment) { d.Spec.Replicas = &replicas })
			}
			found, err := requestOf(ctx, w)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(found.Status.CurrentRollout).NotTo(BeNil())
			g.Expect(found.Status.CurrentRollout.Issued).To(BeTrue())
		}).WithContext(ctx).WithPolling(pollInterval / 10).Should(Succeed())
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
		Expect(*w.Spec.Replicas).To(Equal(replicas))
	}, NodeTimeout(pollTimeout*2))
})

//go:build cluster

package integration

import (
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	reporting "github.com/kick-dev/kick/internal/report"
	"github.com/kick-dev/kick/test/testbed"
)

// newPodOf waits for the Pod that a restart has created.
func newPodOf(ctx SpecContext, w client.Object, stamp string) *corev1.Pod {
	GinkgoHelper()
	var found []corev1.Pod
	Eventually(func() []corev1.Pod { return podsOf(ctx, w) }).WithContext(ctx).Should(ContainElement(And(
		HaveField("ObjectMeta.Annotations", HaveKeyWithValue(v1alpha1.RestartedAtAnnotation, stamp)),
		HaveField("Status.Phase", corev1.PodRunning)), &found))
	return &found[0]
}

// deploymentWithBadValue returns a Deployment with two replicas whose restart for a bad value has made one Pod, which runs and is not
// ready.
func deploymentWithBadValue(ctx SpecContext) (source *corev1.Secret, w *appsv1.Deployment, stamp string) {
	GinkgoHelper()
	namespace := newNamespace(ctx)
	source = secret(namespace, "db", "good")
	w = deployment(namespace, "web", envFromSecret("db"), unready)
	w.Spec.Replicas = new(int32(2))
	create(ctx, source, w)
	finishRollouts(ctx, w)
	create(ctx, selectAllPolicy(namespace))
	waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
	nextSecond()
	rewrite(ctx, source, "typo")
	stamp = stampedAgain(ctx, w, "")
	newPodOf(ctx, w, stamp)
	nextSecond()
	return source, w, stamp
}

// The deadlines of these rollouts are ten minutes and more, so no spec could pass by reaching one.
var _ = Describe("A rollout whose new Pods fail", startsFirst, func() {
	It("is interrupted by a correction that restores the previous content", func(ctx SpecContext) {
		source, w, first := deploymentWithBadValue(ctx)
		rewrite(ctx, source, "good")
		Eventually(func() string { return stampOf(ctx, w) }).WithContext(ctx).WithTimeout(time.Minute + pollTimeout).ShouldNot(Equal(first))
		finishRollouts(ctx, w)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 2, w)
		Expect(existingRequest(ctx, w).Status.History[1].Result).To(Equal(v1alpha1.ResultSuperseded))
	}, NodeTimeout(pollTimeout*4))

	It("is reported while they crash, and interrupted by the correction", func(ctx SpecContext) {
		source, w, first := deploymentWithBadValue(ctx)
		pod := newPodOf(ctx, w, first)
		change(ctx, pod, func(pod *corev1.Pod) { pod.Labels[testbed.LabelFails] = "true" })
		Eventually(func() string { return existingRequest(ctx, w).Status.Ready().Reason }).WithContext(ctx).
			WithTimeout(time.Minute + pollTimeout).Should(Equal(v1alpha1.ReasonPodsCrashing))
		Eventually(func() []string { return eventsOn(ctx, w.Namespace, reporting.EventPodsCrashing) }).WithContext(ctx).
			Should(ConsistOf(ContainSubstring(pod.Name)))
		Expect(pluginOutput(ctx, "status", "-n", w.Namespace)).To(ContainSubstring(v1alpha1.ReasonPodsCrashing))
		Eventually(func() string { return scrapeAll(ctx) }).WithContext(ctx).
			Should(ContainSubstring(`kick_namespace_restarts_crashing{workload_namespace="` + w.Namespace + `"} 1`))

		rewrite(ctx, source, "corrected")
		stampedAgain(ctx, w, first)
		finishRollouts(ctx, w)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 2, w)
	}, NodeTimeout(pollTimeout*4))

	It("is left alone if they cannot start, so that one undo is enough", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		create(ctx, source, w)
		waitForRollouts(ctx, w)
		create(ctx, policyWithShortDeadline(namespace))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		change(ctx, w, func(w *appsv1.Deployment) {
			w.Spec.ProgressDeadlineSeconds = new(int32(5))
			w.Spec.Template.Spec.NodeSelector = map[string]string{"no": "such-node"}
		})
		Eventually(func() []corev1.Pod { return podsOf(ctx, w) }).WithContext(ctx).Should(HaveLen(2))
		nextSecond()

		rewrite(ctx, source, "2")
		Eventually(func() string { return existingRequest(ctx, w).Status.Ready().Reason }).WithContext(ctx).
			Should(Equal(v1alpha1.ReasonRolloutBlocked))
		Expect(meta.IsStatusConditionTrue(existingRequest(ctx, w).Status.Conditions, v1alpha1.ConditionStalled)).To(BeTrue())
		Expect(stampOf(ctx, w)).To(BeEmpty())

		change(ctx, w, func(w *appsv1.Deployment) {
			w.Spec.ProgressDeadlineSeconds = nil
			w.Spec.Template.Spec.NodeSelector = nil
		})
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		Expect(podsOf(ctx, w)).To(ConsistOf(HaveField("ObjectMeta.Annotations", HaveKey(v1alpha1.RestartedAtAnnotation))))
	}, NodeTimeout(pollTimeout*3))
})

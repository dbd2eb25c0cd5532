//go:build cluster

package integration

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// slowToTerminate returns a Deployment whose deleted Pods stay until a forced deletion. The grace period is in seconds.
func slowToTerminate(namespace, name string, grace int64) *appsv1.Deployment {
	w := deployment(namespace, name, envFromSecret("db"), podLabel(testbed.LabelStopDelay, "1h"))
	w.Spec.Template.Spec.TerminationGracePeriodSeconds = &grace
	return w
}

// terminatingPod returns a workload's terminating Pod.
func terminatingPod(ctx SpecContext, w client.Object) *corev1.Pod {
	GinkgoHelper()
	var found corev1.Pod
	Eventually(func(g Gomega) {
		var list corev1.PodList
		g.Expect(k8s.List(ctx, &list, client.InNamespace(w.GetNamespace()), client.MatchingLabels(selecting(w.GetName()).MatchLabels))).
			To(Succeed())
		i := slices.IndexFunc(list.Items, func(pod corev1.Pod) bool { return pod.DeletionTimestamp != nil })
		g.Expect(i).To(BeNumerically(">=", 0))
		found = list.Items[i]
	}).WithContext(ctx).Should(Succeed())
	return &found
}

// waitForMessage waits until the message of a workload's request contains a text.
func waitForMessage(ctx SpecContext, w client.Object, phase v1alpha1.Phase, text string) {
	GinkgoHelper()
	Eventually(func(g Gomega) {
		found, err := requestOf(ctx, w)
		g.Expect(err).NotTo(HaveOccurred())
		g.Expect(found.Status.Phase).To(Equal(phase))
		g.Expect(meta.FindStatusCondition(found.Status.Conditions, v1alpha1.ConditionReady).Message).To(ContainSubstring(text))
	}).WithContext(ctx).Should(Succeed())
}

var _ = Describe("An old Pod that shuts down", func() {
	It("keeps its restart from succeeding", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		otherSource := secret(newNamespace(ctx), "db", "1")
		all := []client.Object{slowToTerminate(namespace, "patient", 3600), slowToTerminate(otherSource.Namespace, "lost", 1)}
		adopted(ctx, namespace, source, all[0])
		adopted(ctx, otherSource.Namespace, otherSource, all[1])
		nextSecond()

		rewrite(ctx, source, "2")
		rewrite(ctx, otherSource, "2")
		for _, w := range all {
			waitForMessage(ctx, w, v1alpha1.PhaseExecuting, "shutting down")
		}
		old := terminatingPod(ctx, all[0])
		Expect(k8s.Delete(ctx, old, client.GracePeriodSeconds(0))).To(Succeed())
		waitForMessage(ctx, all[0], v1alpha1.PhaseSucceeded, "every Pod is up to date")
		// The node never confirms the end of this Pod.
		waitForMessage(ctx, all[1], v1alpha1.PhaseSucceeded, "except for "+terminatingPod(ctx, all[1]).Name)
		expectRestarts(ctx, 1, all...)
	}, NodeTimeout(pollTimeout*3))

	It("keeps a request open that waits for nothing else", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := slowToTerminate(namespace, "web", 3600)
		adopted(ctx, namespace, source, w)
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = closedNow() })
		nextSecond()
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseWaitingForGate, w)
		nextSecond()
		change(ctx, w, func(d *appsv1.Deployment) { app(&d.Spec.Template).Image = "app:2" })
		waitForMessage(ctx, w, v1alpha1.PhaseWaitingForRollout, "shutting down")
		Expect(k8s.Delete(ctx, terminatingPod(ctx, w), client.GracePeriodSeconds(0))).To(Succeed())
		waitForMessage(ctx, w, v1alpha1.PhaseNoLongerRequired, "every running Pod is up to date")
	}, NodeTimeout(pollTimeout*2))
})

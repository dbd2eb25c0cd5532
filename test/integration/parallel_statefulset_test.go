//go:build cluster

package integration

import (
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// parallelSet returns a StatefulSet with three Pods and the policy Parallel, whose new Pods are not ready until finishRollouts.
func parallelSet(ctx SpecContext) (*corev1.Secret, *appsv1.StatefulSet) {
	GinkgoHelper()
	source := secret(newNamespace(ctx), "db", "1")
	set := statefulSet(source.Namespace, "db", envFromSecret("db"), unready)
	set.Spec.Replicas = new(int32(3))
	set.Spec.PodManagementPolicy = appsv1.ParallelPodManagement
	adoptConsumers(ctx, func(*v1alpha1.KickPolicySpec) {}, source, set)
	return source, set
}

// obeysMaxUnavailable is true on Kubernetes 1.37, and false up to 1.34.
func obeysMaxUnavailable(set *appsv1.StatefulSet) bool {
	return set.Spec.UpdateStrategy.RollingUpdate.MaxUnavailable != nil
}

var _ = Describe("A StatefulSet with parallel Pods, one of which is down,", onEveryVersion, startsFirst, func() {
	It("names that Pod while it blocks the restart, which continues once the Pod is fixed", func(ctx SpecContext) {
		source, set := parallelSet(ctx)
		down := &corev1.Pod{ObjectMeta: metadata(set.Namespace, "db-0")}
		if !obeysMaxUnavailable(set) {
			down.Name = "db-2" // The controller goes by ordinal alone, and stops only at a Pod that it has replaced.
		}
		crash := func(p *corev1.Pod) { p.Labels[testbed.LabelFails] = "true" }
		change(ctx, down, crash)
		Eventually(func() bool { return complete(ctx, set) }).WithContext(ctx).Should(BeFalse())
		nextSecond()
		rewrite(ctx, source, "2")
		Eventually(podsOf).WithArguments(ctx, set).Should(ContainElement(And(HaveField("Name", down.Name), Not(HaveField("UID", down.UID)))))
		change(ctx, down, crash)

		// KICK gives the Pod a minute. A short rolloutDeadline would shorten that, but also fail the restart on a busy machine.
		Eventually(requestMessage).WithArguments(ctx, set).WithTimeout(pollTimeout * 2).
			Should(ContainSubstring("Pod " + down.Name + " was down before the restart"))
		Expect(existingRequest(ctx, set).Status.Ready().Reason).To(Equal(v1alpha1.ReasonRolloutBlocked))
		removePodLabel(ctx, testbed.LabelFails, set)
		finishRollouts(ctx, set)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, set)
	}, NodeTimeout(pollTimeout*4))

	It("waits for its PodDisruptionBudget only if the rollout would take down a ready Pod", func(ctx SpecContext) {
		source, set := parallelSet(ctx)
		createPDB(ctx, set.Namespace, 1)
		down := makeOnePodUnready(ctx, set)
		rewrite(ctx, source, "2")
		if !obeysMaxUnavailable(set) {
			blocked(ctx, v1alpha1.ReasonDisruptionBudget, set)
			return
		}
		Eventually(podsOf).WithArguments(ctx, set).Should(ContainElement(And(HaveField("Name", down.Name), Not(HaveField("UID", down.UID)))))
		Consistently(func() int32 { refresh(ctx, set); return set.Status.ReadyReplicas }).WithContext(ctx).WithTimeout(2 * time.Second).
			Should(BeEquivalentTo(2))
		finishRollouts(ctx, set)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, set)
	}, NodeTimeout(pollTimeout*4))
})

//go:build cluster

package integration

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/test/testbed"
)

// consumersOfOneSource creates Deployments that consume one source, and whose Pods take a second to start.
func consumersOfOneSource(ctx context.Context, source client.Object, number int) []client.Object {
	GinkgoHelper()
	var all []client.Object
	for i := range number {
		all = append(all, deployment(source.GetNamespace(), fmt.Sprintf("w%d", i), envFromSecret(source.GetName()), podLabel(testbed.LabelStartDelay, "1s")))
	}
	create(ctx, source)
	create(ctx, all...)
	waitForRollouts(ctx, all...)
	return all
}

// expectConcurrencyLimit waits until every workload was restarted, and fails if more workloads than the limit ever restarted at the same
// time. It calls halfway once half of the workloads are done.
func expectConcurrencyLimit(ctx context.Context, limit int, all []client.Object, halfway func()) {
	GinkgoHelper()
	names := map[client.ObjectKey]bool{}
	for _, w := range all {
		names[client.ObjectKey{Namespace: w.GetNamespace(), Name: request.Name(kindOf(w), w.GetName())}] = true
	}
	sawWaiting := false
	Eventually(func(g Gomega) {
		var list v1alpha1.KickRequestList
		g.Expect(k8s.List(ctx, &list)).To(Succeed())
		rolling := 0
		done := 0
		for i := range list.Items {
			if !names[client.ObjectKeyFromObject(&list.Items[i])] {
				continue
			}
			switch status := &list.Items[i].Status; status.Phase {
			case v1alpha1.PhaseExecuting:
				if !requeststatus.Soaking(status) { // A canary in its soak time replaces no Pod.
					rolling++
				}
			case v1alpha1.PhaseSucceeded:
				done++
			default:
				if status.Gate != nil && status.Gate.Reason == v1alpha1.ReasonConcurrencyLimit {
					sawWaiting = true
				}
			}
		}
		if rolling > limit {
			StopTrying(fmt.Sprintf("%d restarts at the same time", rolling)).Now()
		}
		if done >= len(all)/2 && halfway != nil {
			halfway()
			halfway = nil
		}
		g.Expect(done).To(Equal(len(all)))
	}).WithContext(ctx).WithTimeout(2 * pollTimeout).Should(Succeed())
	Expect(sawWaiting).To(BeTrue(), "nothing had to wait")
}

var _ = Describe("The limit on concurrent restarts", func() {
	It("of a policy holds at all times, and all are restarted in the end", func(ctx SpecContext) {
		const limit, workloads = 3, 14
		namespace := newNamespace(ctx)
		source := secret(namespace, "shared", "1")
		all := consumersOfOneSource(ctx, source, workloads)
		most := int32(limit)
		create(ctx, policyWith(namespace, func(s *v1alpha1.KickPolicySpec) { s.Restart.MaxConcurrent = &most }))
		barrier(ctx, namespace)
		rewrite(ctx, source, "2")
		expectConcurrencyLimit(ctx, limit, all, nil)
		expectRestarts(ctx, 1, all...)
	}, NodeTimeout(pollTimeout*4))

	It("of the cluster holds across namespaces and policies, also when the leader dies over it", func(ctx SpecContext) {
		const limit, workloads = 3, 7
		DeferCleanup(configureKick, "maxConcurrentRestarts=50")
		configureKick(ctx, fmt.Sprintf("maxConcurrentRestarts=%d", limit))
		var namespaces []string
		var sources, all []client.Object
		for range 2 {
			source := secret(newNamespace(ctx), "copied", "1")
			all = append(all, consumersOfOneSource(ctx, source, workloads)...)
			create(ctx, selectAllPolicy(source.Namespace))
			namespaces = append(namespaces, source.Namespace)
			sources = append(sources, source)
		}
		barrier(ctx, namespaces...)
		for _, source := range sources {
			rewrite(ctx, source, "2")
		}
		expectConcurrencyLimit(ctx, limit, all, func() { leader(ctx).Kill() })
		expectRestarts(ctx, 1, all...)
	}, NodeTimeout(pollTimeout*5))

	It("of the cluster is not held for good by a namespace whose Pod quota is full", func(ctx SpecContext) {
		const limit = 2
		DeferCleanup(configureKick, "maxConcurrentRestarts=50")
		configureKick(ctx, fmt.Sprintf("maxConcurrentRestarts=%d", limit))
		_, otherSource, other := adoptedWeb(ctx)
		source := secret(newNamespace(ctx), "shared", "1")
		stuck := consumersOfOneSource(ctx, source, limit+1)
		create(ctx, policyWith(source.Namespace, func(s *v1alpha1.KickPolicySpec) {
			s.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: 24 * time.Hour}
			s.Restart.Canary = new(int32(0)) // So the namespace fills the limit at once.
		}))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, stuck...)
		quotaOf(ctx, source.Namespace, corev1.ResourcePods, 1)
		rewrite(ctx, source, "2")
		Eventually(func() string { return pluginOutput(ctx, "status", "-n", source.Namespace) }).WithContext(ctx).
			Should(ContainSubstring(v1alpha1.ReasonConcurrencyLimit))

		rewrite(ctx, otherSource, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, other)
		Eventually(func() string { return pluginOutput(ctx, "status", "-n", source.Namespace, "-o", "wide") }).WithContext(ctx).
			Should(And(ContainSubstring(v1alpha1.ReasonRolloutBlocked), ContainSubstring("refuses the new Pods"),
				ContainSubstring("held by deployment/w")))
		Expect(stuck).To(ContainElement(WithTransform(func(w client.Object) string {
			explanation := pluginOutput(ctx, "explain", "deployment/"+w.GetName(), "-n", source.Namespace)
			return strings.Join(strings.Fields(explanation), " ") // The lines are wrapped.
		}, ContainSubstring("raise the quota"))))
		Expect(pluginOutput(ctx, "status", "-n", source.Namespace)).To(ContainSubstring(v1alpha1.ReasonConcurrencyLimit),
			"a blocked rollout keeps its slot in its own namespace")
	}, NodeTimeout(pollTimeout*4))

	It("of a cluster policy holds against an override, and tells an editor what another namespace's crashes block", func(ctx SpecContext) {
		namespace, _, web := adoptedWeb(ctx)
		source := secret(newNamespace(ctx), "db", "1")
		holder := deployment(source.Namespace, "holder", envFromSecret("db"), podLabel(testbed.LabelHold, "true"))
		adoptConsumers(ctx, asIs, source, holder)
		labelStage(ctx, namespace, "narrow")
		labelStage(ctx, source.Namespace, "narrow")
		rule := applyClusterPolicy(ctx, clusterPolicy("narrow", func(s *v1alpha1.ClusterKickPolicySpec) { s.Restart.MaxConcurrent = new(int32(1)) }))
		rewrite(ctx, source, "2")
		Eventually(func() string {
			return kubectl(ctx, "get", "pods", "-n", source.Namespace, "-o=name", "-l", testbed.LabelHold)
		}).
			WithContext(ctx).Should(ContainSubstring("pod/holder"))
		pluginOutput(ctx, "restart", "deployment/"+web.Name, "-n", namespace, "--override")
		blocked(ctx, v1alpha1.ReasonConcurrencyLimit, web)

		kubectl(ctx, "label", "pods", "-n", source.Namespace, "-l", testbed.LabelHold, testbed.LabelFails+"=true", testbed.LabelHold+"-")
		explain := append(bindUserRole(ctx, namespace, "erin", "edit"), "explain", "deployment/"+web.Name, "-n", namespace)
		Eventually(func() string { return strings.Join(strings.Fields(pluginOutput(ctx, explain...)), " ") }).WithContext(ctx).
			WithPolling(time.Second).WithTimeout(2 * pollTimeout).Should(And(
			ContainSubstring("1 restart in another namespace, all stalled"), ContainSubstring("maxConcurrent of ClusterKickPolicy narrow"),
			Not(ContainSubstring("about to restart")), Not(ContainSubstring("holder"))))

		change(ctx, rule, func(p *v1alpha1.ClusterKickPolicy) { p.Spec.Restart.MaxConcurrent = new(int32(2)) })
		expectRestarts(ctx, 1, web)
		Expect(k8s.Delete(ctx, holder)).To(Succeed())
	}, NodeTimeout(pollTimeout*4))

	It("of the cluster is not taken by workloads that imitate a restart", func(ctx SpecContext) {
		const limit = 20 // The reserve is four slots. The rollouts that earlier specs have left may hold some.
		DeferCleanup(configureKick, "maxConcurrentRestarts=50")
		configureKick(ctx, fmt.Sprintf("maxConcurrentRestarts=%d", limit))
		_, source, web := adoptedWeb(ctx)
		tenant := newNamespace(ctx)
		create(ctx, selectAllPolicy(tenant))
		for i := range limit + 1 {
			w := deployment(tenant, fmt.Sprint("w", i), podLabel(testbed.LabelHold, "true"))
			w.Spec.Template.Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: time.Now().UTC().Format(time.RFC3339Nano)}
			Expect(k8s.Create(ctx, w, client.FieldOwner("kick"))).To(Succeed())
		}
		rewrite(ctx, source, "2")
		expectRestarts(ctx, 1, web)

		By("a new leader, which cannot tell them from restarts whose requests were deleted")
		leader(ctx).Kill()
		rewrite(ctx, source, "3")
		expectRestarts(ctx, 2, web)
	}, NodeTimeout(pollTimeout*4))

	It("of the cluster bounds the Pods that are starting, however long they take and whoever deletes a request", func(ctx SpecContext) {
		const limit, namespaces = 2, 6
		DeferCleanup(configureKick, "maxConcurrentRestarts=50")
		configureKick(ctx, fmt.Sprintf("maxConcurrentRestarts=%d", limit))
		var sources, all []client.Object
		for range namespaces {
			source := secret(newNamespace(ctx), "db", "1")
			w := deployment(source.Namespace, "slow", envFromSecret("db"), podLabel(testbed.LabelHold, "true"))
			adoptConsumers(ctx, asIs, source, w)
			sources = append(sources, source)
			all = append(all, w)
		}
		starting := func() (pending []client.Object) {
			var pods corev1.PodList
			Expect(k8s.List(ctx, &pods, client.MatchingLabels{"app": "slow", testbed.LabelHold: "true"})).To(Succeed())
			Expect(len(pods.Items)).To(BeNumerically("<=", limit), "Pods that are starting")
			for _, pod := range pods.Items {
				pending = append(pending, deployment(pod.Namespace, "slow"))
			}
			return pending
		}
		for _, source := range sources {
			rewrite(ctx, source, "2")
		}
		Eventually(starting).WithContext(ctx).Should(HaveLen(limit))
		first := starting()
		waitForPhase(ctx, v1alpha1.PhaseExecuting, first...)
		Expect(k8s.Delete(ctx, existingRequest(ctx, first[0]))).To(Succeed())
		leader(ctx).Kill()

		By("waiting until KICK looks for the cause, after a minute without progress")
		Eventually(func() string {
			starting()
			return existingRequest(ctx, first[1]).Status.Ready().Message
		}).WithContext(ctx).WithTimeout(2 * pollTimeout).Should(ContainSubstring("waiting for its containers"))

		Eventually(func(g Gomega) {
			for _, w := range starting() {
				removePodLabel(ctx, testbed.LabelHold, w)
			}
			for _, w := range all {
				g.Expect(stampOf(ctx, w)).NotTo(BeEmpty())
			}
		}).WithContext(ctx).Should(Succeed())
		finishRollouts(ctx, all...)
		// Only the deleted request knew that its Pods, from the second of the change, came after it.
		expectRestarts(ctx, 1, slices.DeleteFunc(all, func(w client.Object) bool { return w.GetNamespace() == first[0].GetNamespace() })...)
	}, NodeTimeout(pollTimeout*5))
})

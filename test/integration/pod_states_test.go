//go:build cluster

package integration

import (
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// unschedulable keeps Pods from being scheduled.
func unschedulable(template *corev1.PodTemplateSpec) {
	template.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: "example.com/quota"}}
}

// schedulePods lets the unschedulable Pods of a workload go to their nodes, until the rollout is complete.
func schedulePods(ctx SpecContext, w client.Object) {
	GinkgoHelper()
	patch := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"schedulingGates":null}}`))
	Eventually(func(g Gomega) {
		for _, pod := range podsOf(ctx, w) {
			g.Expect(k8s.Patch(ctx, &pod, patch)).To(Succeed())
		}
		g.Expect(complete(ctx, w)).To(BeTrue())
	}).WithContext(ctx).Should(Succeed())
}

// waitForScheduledPod waits until a Pod of a workload is scheduled, and until that second is over.
func waitForScheduledPod(ctx SpecContext, workloads ...client.Object) {
	GinkgoHelper()
	for _, w := range workloads {
		Eventually(func() []corev1.Pod { return podsOf(ctx, w) }).WithContext(ctx).
			Should(ContainElement(HaveField("Status.StartTime", Not(BeNil()))))
	}
	nextSecond()
}

var _ = Describe("A Pod that has not started when its source changes", func() {
	It("needs a restart only if it was scheduled, and could have started on the previous content", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		early := deployment(namespace, "early", holdPods, envFromSecret("db"))
		awaiting := deployment(namespace, "awaiting", holdPods, envOfKey("db", "late"))
		gated := deployment(namespace, "gated", envFromSecret("db"), unschedulable)
		create(ctx, selectAllPolicy(namespace), source, early, awaiting, gated)
		waitForScheduledPod(ctx, early, awaiting)
		barrier(ctx, namespace)

		change(ctx, source, func(s *corev1.Secret) { s.Data["late"] = []byte("2") })
		barrier(ctx, namespace)
		nextSecond()
		schedulePods(ctx, gated)
		finishRollouts(ctx, awaiting)
		removePodLabel(ctx, testbed.LabelHold, early)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, awaiting, gated)
		expectRestarts(ctx, 0, awaiting, gated)
		stampedAgain(ctx, early, "")
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("A manual restart", func() {
	It("replaces Pods that crash, hang or are not ready, long before the rollout deadline", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		var degraded []client.Object
		for name, label := range map[string]string{"crashes": testbed.LabelFails, "hangs": testbed.LabelHold, "unready": testbed.LabelNeverReady} {
			degraded = append(degraded, deployment(namespace, name, podLabel(label, "true")))
		}
		policy := selectAllPolicy(namespace)
		policy.Spec.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: 24 * time.Hour}
		create(ctx, append(degraded, policy)...)
		waitForScheduledPod(ctx, degraded...)
		stamps := map[string]string{}
		for range 2 { // The second manual restart comes during KICK's own rollout, whose Pods fail too.
			pluginOutput(ctx, "restart", "deploy", "-n", namespace)
			for _, w := range degraded {
				stampedAgain(ctx, w, stamps[w.GetName()])
				stamps[w.GetName()] = stampOf(ctx, w)
			}
			nextSecond()
		}
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("An immutable source that is recreated", func() {
	It("causes a restart, and the request, an event and wait say that they cannot verify it", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		source.Immutable = new(true)
		adopted(ctx, namespace, source, w)
		nextSecond()
		Expect(k8s.Delete(ctx, source)).To(Succeed())
		create(ctx, secret(namespace, "db", "2"))
		const advice = "create it under a new name"
		waitForMessage(ctx, w, v1alpha1.PhaseSucceeded, advice)
		Expect(pluginFails(ctx, "wait", "deploy/web", "-n", namespace)).To(And(ContainSubstring(advice), Not(ContainSubstring("have every"))))
		Eventually(func(g Gomega) []eventsv1.Event {
			var list eventsv1.EventList
			g.Expect(k8s.List(ctx, &list, client.InNamespace(namespace))).To(Succeed())
			return list.Items
		}).WithContext(ctx).Should(ContainElement(And(HaveField("Reason", "ImmutableSourceRecreated"), HaveField("Type", "Warning"))))
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))

	It("stays unverified for wait after it is deleted, if it is optional", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		source.Immutable = new(true)
		w := deployment(namespace, "web", optionalSecret("db"), envFromConfigMap("flags"))
		adopted(ctx, namespace, source, configMap(namespace, "flags", "1"), w)
		Expect(k8s.Delete(ctx, source)).To(Succeed())
		create(ctx, secret(namespace, "db", "2"))
		const advice = "create it under a new name"
		waitForMessage(ctx, w, v1alpha1.PhaseSucceeded, advice)
		Expect(k8s.Delete(ctx, secret(namespace, "db", "2"))).To(Succeed())
		Expect(pluginFails(ctx, "wait", "deploy/web", "-n", namespace)).To(And(ContainSubstring(advice), Not(ContainSubstring("have every"))))
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("The end of an old Pod", func() {
	It("ends the restart by itself, long before the Pod's grace period does", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := slowToTerminate(namespace, "web", 3600)
		w.Spec.Template.Labels[testbed.LabelStopDelay] = "10s"
		w.Spec.RevisionHistoryLimit = new(int32(0)) // The status of such a Deployment does not show the end.
		adopted(ctx, namespace, source, w)
		nextSecond()
		rewrite(ctx, source, "2")
		waitForMessage(ctx, w, v1alpha1.PhaseExecuting, "shutting down")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
	}, NodeTimeout(pollTimeout*2))
})

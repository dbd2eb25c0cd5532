//go:build cluster

package integration

import (
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// holdPods keeps Pods from starting, as a missing Secret does.
var holdPods = podLabel(testbed.LabelHold, "true")

// applyOrders are the orders in which people apply a Secret, a ConfigMap and the workload that consumes both.
var applyOrders = map[string][3]int{"scw": {0, 1, 2}, "csw": {1, 0, 2}, "swc": {0, 2, 1}, "cws": {1, 2, 0}, "wsc": {2, 0, 1}, "wcs": {2, 1, 0}}

var _ = Describe("A first deployment", func() {
	It("is left alone, in whatever order its objects come", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		create(ctx, selectAllPolicy(namespace))
		var workloads []client.Object
		var lists [][3]client.Object
		for order, positions := range applyOrders {
			for kind, w := range map[string]client.Object{
				"d": deployment(namespace, order+"-d", holdPods, envFromSecret(order+"-d"), configMapVolume(order+"-d", "")),
				"s": statefulSet(namespace, order+"-s", holdPods, envFromSecret(order+"-s"), configMapVolume(order+"-s", "")),
				"l": daemonSet(namespace, order+"-l", holdPods, envFromSecret(order+"-l"), configMapVolume(order+"-l", "")),
			} {
				name := order + "-" + kind
				objects := [3]client.Object{secret(namespace, name, "1"), configMap(namespace, name, "1"), w}
				lists = append(lists, [3]client.Object{objects[positions[0]], objects[positions[1]], objects[positions[2]]})
				workloads = append(workloads, w)
			}
		}
		for i := range 3 { // The next objects of all come seconds after the ones before.
			for _, list := range lists {
				create(ctx, list[i])
			}
			nextSecond()
		}
		barrier(ctx, namespace)
		finishRollouts(ctx, workloads...)
		barrier(ctx, namespace)
		expectRestarts(ctx, 0, workloads...)
		ended(ctx, v1alpha1.PhaseNoLongerRequired, workloads...)
	}, NodeTimeout(pollTimeout*3))
})

// ended checks that each workload has no request, or a request in the phase.
func ended(ctx SpecContext, phase v1alpha1.Phase, workloads ...client.Object) {
	GinkgoHelper()
	for _, w := range workloads {
		if _, err := requestOf(ctx, w); client.IgnoreNotFound(err) == nil && err != nil {
			continue
		}
		waitForPhase(ctx, phase, w)
	}
}

var _ = Describe("A template that has a restartedAt annotation already", func() {
	It("gets a new value, even if the old value names this second or the future", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		stamped := func(name, stamp string) *appsv1.Deployment {
			w := deployment(namespace, name, envFromSecret("db"))
			w.Spec.Template.Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: stamp}
			return w
		}
		second := time.Now().Add(pollTimeout / 8).Truncate(time.Second)
		stamps := map[string]string{
			"this-second": second.UTC().Format(time.RFC3339), "far": "2100-01-01T00:00:00Z", "garbage": "yesterday",
		}
		var workloads []client.Object
		for name, stamp := range stamps {
			workloads = append(workloads, stamped(name, stamp))
		}
		adopted(ctx, namespace, append(workloads, source)...)
		Eventually(time.Now).WithPolling(10 * time.Millisecond).Should(BeTemporally(">=", second))
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, workloads...)
		expectRestarts(ctx, 1, workloads...)
		for _, w := range workloads {
			Expect(stampOf(ctx, w)).NotTo(Equal(stamps[w.GetName()]))
			Expect(w.GetGeneration()).To(BeEquivalentTo(2))
		}
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("A partitioned StatefulSet", func() {
	It("is restarted down to its partition once per change, and follows when the partition goes", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := partitioned(namespace)
		adopted(ctx, namespace, source, w)
		stamps := func() map[string]string {
			on := map[string]string{}
			for _, pod := range podsOf(ctx, w) {
				on[pod.Name] = pod.Annotations[v1alpha1.RestartedAtAnnotation]
			}
			return on
		}
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		first := stampOf(ctx, w)
		Expect(stamps()).To(Equal(map[string]string{"web-0": "", "web-1": "", "web-2": first}))
		expectRestarts(ctx, 1, w)
		Expect(pluginOutput(ctx, "wait", "sts/web", "-n", namespace, "--strict=false")).
			To(Equal("statefulset/web: the restart is complete and every Pod above the partition is up to date\n"))
		Expect(waitFails(ctx, w)).To(ContainSubstring("KICK does not restart the Pods below the partition"))

		change(ctx, w, func(s *appsv1.StatefulSet) { s.Spec.UpdateStrategy.RollingUpdate.Partition = ptr.To[int32](0) })
		waitForRollouts(ctx, w)
		Expect(stamps()).To(Equal(map[string]string{"web-0": first, "web-1": first, "web-2": first}))
		pluginOutput(ctx, "wait", "sts/web", "-n", namespace, "--strict")
		barrier(ctx, namespace)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))

	// The Pods below the partition stay older than the change, and only the request records which change the restart covers.
	It("is not restarted again when the end of its request is forgotten", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := partitioned(namespace)
		adopted(ctx, namespace, source, w)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		found := existingRequest(ctx, w)
		Expect(k8s.Delete(ctx, found)).To(Succeed())
		barrier(ctx, namespace)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))
})

// partitioned is a StatefulSet of three replicas of which only the last is updated.
func partitioned(namespace string) *appsv1.StatefulSet {
	w := statefulSet(namespace, "web", envFromSecret("db"))
	w.Spec.Replicas = ptr.To[int32](3)
	w.Spec.UpdateStrategy.RollingUpdate = &appsv1.RollingUpdateStatefulSetStrategy{Partition: ptr.To[int32](2)}
	return w
}

var _ = Describe("Pods that come later", func() {
	It("have the current content: after a rollback, from zero, by an autoscaler, in place of lost ones", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		undone := deployment(namespace, "undone", envFromSecret("db"))
		scaled := deployment(namespace, "scaled", envFromSecret("db"))
		undoneSet := statefulSet(namespace, "undone", envFromSecret("db"))
		undoneSet.Spec.Selector.MatchLabels["app"] = "undone-set"
		undoneSet.Spec.Template.Labels["app"] = "undone-set"
		zero := deployment(namespace, "zero", envFromSecret("db"))
		zeroSet := statefulSet(namespace, "zero-set", envFromSecret("db"))
		zero.Spec.Replicas = ptr.To[int32](0)
		zeroSet.Spec.Replicas = ptr.To[int32](0)
		adopted(ctx, namespace, source, undone, undoneSet, scaled, zero, zeroSet)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, undone, undoneSet, scaled)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, zero, zeroSet)
		Expect(stampOf(ctx, zero) + stampOf(ctx, zeroSet)).To(BeEmpty())
		expectRestarts(ctx, 1, undone, undoneSet, scaled)

		for _, target := range []string{"deployment/undone", "statefulset/undone"} {
			kubectl(ctx, "rollout", "undo", target, "--namespace", namespace)
		}
		scale(ctx, scaled, 3)
		scale(ctx, zero, 2)
		change(ctx, zeroSet, func(s *appsv1.StatefulSet) { s.Spec.Replicas = ptr.To[int32](2) })
		all := []client.Object{undone, undoneSet, scaled, zero, zeroSet}
		waitForRollouts(ctx, all...)
		Expect(stampOf(ctx, undone) + stampOf(ctx, undoneSet)).To(BeEmpty())
		lost := podsOf(ctx, scaled)[0]
		Expect(k8s.Delete(ctx, &lost)).To(Succeed())
		waitForRollouts(ctx, scaled)
		barrier(ctx, namespace)
		for _, w := range []client.Object{undone, undoneSet, scaled} {
			Expect(revisions(ctx, w)).To(Equal(2), "%s %s", kindOf(w), w.GetName())
		}
		expectRestarts(ctx, 0, zero, zeroSet)

		// And they are restarted like all others for the next change.
		rewrite(ctx, source, "3")
		for _, w := range all {
			stampedAgain(ctx, w, "")
		}
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, all...)
	}, NodeTimeout(pollTimeout*3))
})

// The kubelet writes the files of a Pod when it accepts the Pod, and does not refresh them while it pulls the image.
var _ = Describe("A Pod that pulls its image for long", func() {
	It("is restarted for a change after its files were written, even during KICK's own restart", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", secretVolume("db"))
		adopted(ctx, namespace, source, w)
		pulling := func() {
			GinkgoHelper()
			Eventually(func() []corev1.Pod { return podsOf(ctx, w) }).WithContext(ctx).Should(ContainElement(HaveField("Status", SatisfyAll(
				HaveField("Phase", corev1.PodPending), HaveField("StartTime", Not(BeNil())),
			))))
		}
		change(ctx, w, func(w *appsv1.Deployment) { w.Spec.Template.Labels[testbed.LabelHold] = "true" })
		pulling()
		stamp := ""
		for _, value := range []string{"2", "3"} { // The first change comes during the deploy, the second during the restart for it.
			rewrite(ctx, source, value)
			removePodLabel(ctx, testbed.LabelHold, w)
			Eventually(func() string { return stampOf(ctx, w) }).WithContext(ctx).ShouldNot(Equal(stamp))
			stamp = stampOf(ctx, w)
			pulling()
		}
		removePodLabel(ctx, testbed.LabelHold, w)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		barrier(ctx, namespace)
		expectRestarts(ctx, 3, w) // One of the four revisions is that of the deploy.
	}, NodeTimeout(pollTimeout*2))
})

// Tools write Secrets and workloads together, often within one second.
var _ = Describe("A deploy that brings a new Secret with it", func() {
	It("needs no restart", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		var workloads []client.Object
		var sources []*corev1.Secret
		for i := range 5 {
			name := fmt.Sprintf("web-%d", i)
			sources = append(sources, secret(namespace, name, "1"))
			workloads = append(workloads, deployment(namespace, name, secretVolume(name)))
			create(ctx, sources[i])
		}
		adopted(ctx, namespace, workloads...)
		gentle := selectAllPolicy(namespace)
		change(ctx, gentle, func(p *v1alpha1.KickPolicy) {
			p.Spec.Restart.QuietPeriod = &v1alpha1.Duration{Duration: 5 * time.Second}
		})
		for i, w := range workloads {
			rewrite(ctx, sources[i], "2")
			change(ctx, w.(*appsv1.Deployment), func(w *appsv1.Deployment) { w.Spec.Template.Labels["release"] = "2" })
		}
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, workloads...)
		barrier(ctx, namespace)
		for _, w := range workloads {
			Expect(revisions(ctx, w)).To(Equal(2), w.GetName())
		}
	}, NodeTimeout(pollTimeout*2))
})

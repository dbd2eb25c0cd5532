//go:build cluster

package integration

import (
	"context"
	"fmt"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// policyWithShortDeadline is selectAllPolicy for rollouts that are known to get stuck.
func policyWithShortDeadline(namespace string) *v1alpha1.KickPolicy {
	p := selectAllPolicy(namespace)
	p.Spec.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: 15 * time.Second}
	return p
}

// unready keeps running Pods unready until the spec releases them, like a process with a bad value.
var unready = podLabel(testbed.LabelNeverReady, "true")

// stampedAgain waits until a workload has a restartedAt value other than the given one, and returns the value.
func stampedAgain(ctx SpecContext, w client.Object, old string) string {
	GinkgoHelper()
	var stamp string
	Eventually(func() string {
		stamp = stampOf(ctx, w)
		return stamp
	}).WithContext(ctx).Should(And(Not(BeEmpty()), Not(Equal(old))))
	return stamp
}

var _ = Describe("A rollout that is slow or stuck", startsFirst, func() {
	It("gathers the changes that come during it for one restart after it", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		sources := []client.Object{
			secret(namespace, "a", "1"), secret(namespace, "b", "1"), secret(namespace, "c", "1"),
			configMap(namespace, "d", "1"), configMap(namespace, "e", "1"),
		}
		w := deployment(namespace, "web", unready, envFromSecret("a"), envFromSecret("b"), envFromSecret("c"),
			envFromConfigMap("d"), envFromConfigMap("e"))
		w.Spec.Replicas = ptr.To[int32](2)
		create(ctx, sources...)
		create(ctx, w)
		finishRollouts(ctx, w)
		create(ctx, selectAllPolicy(namespace))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		nextSecond()

		rewrite(ctx, sources[0], "2")
		first := stampedAgain(ctx, w, "")
		Eventually(func() []corev1.Pod { return podsOf(ctx, w) }).WithContext(ctx).Should(ContainElement(And(
			HaveField("ObjectMeta.Annotations", HaveKeyWithValue(v1alpha1.RestartedAtAnnotation, first)),
			HaveField("Status.Phase", corev1.PodRunning))))
		var last time.Time
		for _, source := range sources {
			nextSecond()
			last = time.Now()
			rewrite(ctx, source, "3")
		}
		barrier(ctx, namespace)
		Expect(complete(ctx, w)).To(BeFalse())
		Expect(stampOf(ctx, w)).To(Equal(first), "restarted during a rollout that progresses")

		finishRollouts(ctx, w)
		second := stampedAgain(ctx, w, first)
		at, err := time.Parse(time.RFC3339Nano, second)
		Expect(err).NotTo(HaveOccurred())
		Expect(at).To(BeTemporally(">", last))
		finishRollouts(ctx, w)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		barrier(ctx, namespace)
		expectRestarts(ctx, 2, w)
	}, NodeTimeout(pollTimeout*3))

	It("lets the corrected content through to a StatefulSet, and says that a Pod must be deleted", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "good")
		w := statefulSet(namespace, "web", envFromSecret("db"), unready)
		w.Spec.Replicas = ptr.To[int32](2)
		create(ctx, source, w)
		finishRollouts(ctx, w)
		create(ctx, policyWithShortDeadline(namespace))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		nextSecond()

		rewrite(ctx, source, "bad")
		first := stampedAgain(ctx, w, "")
		stuckOn(ctx, w, "web-1", first)
		nextSecond()
		rewrite(ctx, source, "mended")
		second := stampedAgain(ctx, w, first)
		Eventually(func(g Gomega) {
			found, err := requestOf(ctx, w)
			g.Expect(err).NotTo(HaveOccurred())
			ready := meta.FindStatusCondition(found.Status.Conditions, v1alpha1.ConditionReady)
			g.Expect(ready.Message).To(ContainSubstring("until you delete it"))
		}).WithContext(ctx).Should(Succeed())

		// The StatefulSet controller goes on only when the Pod of the bad revision is gone.
		stuck := &corev1.Pod{Namespace: namespace, Name: "web-1"}
		Expect(k8s.Delete(ctx, stuck)).To(Succeed())
		stuckOn(ctx, w, "web-1", second)
		finishRollouts(ctx, w)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		barrier(ctx, namespace)
		expectRestarts(ctx, 2, w)
	}, NodeTimeout(pollTimeout*3))

	It("of a DaemonSet with a dead Node is complete without it, and does not block the next change", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		added := nodes(ctx, namespace, 5)
		source := secret(namespace, "db", "1")
		w := daemonSet(namespace, "log", envFromSecret("db"), onAllNodes(namespace))
		// With one, the DaemonSet controller would wait for the dead Node before it goes on to the others.
		w.Spec.UpdateStrategy.RollingUpdate = &appsv1.RollingUpdateDaemonSet{MaxUnavailable: new(intstr.FromInt32(2))}
		nowhere := daemonSet(namespace, "nowhere", envFromSecret("db"))
		nowhere.Spec.Template.Spec.NodeSelector = map[string]string{nodeLabel: "none"}
		create(ctx, source, w, nowhere)
		waitForRollouts(ctx, w, nowhere)
		Expect(podsOf(ctx, w)).To(HaveLen(5))
		create(ctx, policyWithShortDeadline(namespace))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w, nowhere)
		failNode(ctx, added[0], podsOf(ctx, w))
		Eventually(func() bool { return complete(ctx, w) }).WithContext(ctx).Should(BeFalse())
		nextSecond()

		rewrite(ctx, source, "2")
		first := stampedAgain(ctx, w, "")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		found := existingRequest(ctx, w)
		ready := meta.FindStatusCondition(found.Status.Conditions, v1alpha1.ConditionReady)
		Expect(ready.Message).To(ContainSubstring("not ready (" + added[0].Name + ")"))
		pipeline := bindUserRole(ctx, namespace, "pipeline", "kick-restart") // It may not read nodes.
		for _, user := range [][]string{nil, pipeline} {
			wait := slices.Concat([]string{"wait", "ds/log", "-n", namespace, "--strict=false"}, user)
			Expect(pluginOutput(ctx, wait...)).To(HaveSuffix("daemonset/log: " + ready.Message + "\n"))
			Expect(waitFails(ctx, w, user...)).To(ContainSubstring(ready.Message))
		}
		rewrite(ctx, source, "3")
		stampedAgain(ctx, w, first)

		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, nowhere)
		expectRestarts(ctx, 0, nowhere)
		Expect(k8s.Delete(ctx, added[0])).To(Succeed()) // It is given up.
		expectRestarts(ctx, 2, w)
	}, NodeTimeout(pollTimeout*4))

	It("of a large DaemonSet takes its time, and counts against the concurrency limit", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		nodes(ctx, namespace, 8)
		large := daemonSet(namespace, "log", envFromSecret("slow"), onAllNodes(namespace), podLabel(testbed.LabelStartDelay, "5s"))
		next := deployment(namespace, "web", envFromSecret("quick"))
		slow := secret(namespace, "slow", "1")
		quick := secret(namespace, "quick", "1")
		create(ctx, slow, quick, large, next)
		waitForRollouts(ctx, large, next)
		p := selectAllPolicy(namespace)
		p.Spec.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: 20 * time.Second}
		p.Spec.Restart.MaxConcurrent = ptr.To[int32](1)
		create(ctx, p)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, large, next)
		nextSecond()

		rewrite(ctx, slow, "2")
		stampedAgain(ctx, large, "")
		rewrite(ctx, quick, "2")
		Eventually(func(g Gomega) {
			found, err := requestOf(ctx, large)
			g.Expect(err).NotTo(HaveOccurred())
			if found.Status.Phase == v1alpha1.PhaseFailed {
				StopTrying("the restart was given up").Now()
			}
			if stampOf(ctx, next) != "" && !complete(ctx, large) {
				StopTrying("another restart began beside it").Now()
			}
			g.Expect(found.Status.Phase).To(Equal(v1alpha1.PhaseSucceeded))
		}).WithContext(ctx).Should(Succeed())
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, next)
		expectRestarts(ctx, 1, large, next)
	}, NodeTimeout(pollTimeout*3))

	It("that begins as a restart falls due, and scales as well, delivers the change", func(ctx SpecContext) {
		const workloads = 8
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		create(ctx, source)
		var deploys []*appsv1.Deployment
		for i := range workloads {
			w := deployment(namespace, fmt.Sprintf("web-%d", i), envFromSecret("db"), podLabel(testbed.LabelStartDelay, "3s"))
			create(ctx, w)
			deploys = append(deploys, w)
		}
		for _, w := range deploys {
			waitForRollouts(ctx, w)
		}
		p := policyWithShortDeadline(namespace)
		p.Spec.Restart.QuietPeriod = &v1alpha1.Duration{Duration: 4 * time.Second}
		create(ctx, p)
		for _, w := range deploys {
			waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		}
		Eventually(time.Now).WithContext(ctx).Should(BeTemporally(">", time.Now().Add(p.Spec.Restart.RolloutDeadline.Duration)))

		rewrite(ctx, source, "2")
		due := time.Now().Add(p.Spec.Restart.QuietPeriod.Duration)
		Eventually(time.Now).WithContext(ctx).WithPolling(time.Millisecond).Should(BeTemporally(">", due))
		for _, w := range deploys {
			patch := `{"spec":{"replicas":2,"template":{"spec":{"containers":[{"name":"app","image":"app:2"}]}}}}`
			Expect(k8s.Patch(ctx, w, client.RawPatch(types.StrategicMergePatchType, []byte(patch)))).To(Succeed())
		}
		for _, w := range deploys {
			Eventually(func(g Gomega) {
				found, err := requestOf(ctx, w)
				g.Expect(err).NotTo(HaveOccurred())
				g.Expect(found.Status.Phase.Terminal()).To(BeTrue(), "%+v", found.Status)
			}).WithContext(ctx).Should(Succeed())
			waitForRollouts(ctx, w)
			// A restart may have come first. None came over the deploy.
			var sets appsv1.ReplicaSetList
			Expect(k8s.List(ctx, &sets, client.InNamespace(namespace), client.MatchingLabels{"app": w.Name})).To(Succeed())
			deployed := slices.DeleteFunc(sets.Items, func(set appsv1.ReplicaSet) bool {
				return set.Spec.Template.Spec.Containers[0].Image != "app:2"
			})
			Expect(deployed).To(HaveLen(1), w.Name)
		}
	}, NodeTimeout(pollTimeout*3))

})

// onAllNodes runs a DaemonSet on all Nodes of a group, whatever their taints.
func onAllNodes(group string) templateOption {
	return func(t *corev1.PodTemplateSpec) {
		t.Spec.NodeSelector = map[string]string{nodeLabel: group}
		t.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
		t.Spec.TerminationGracePeriodSeconds = ptr.To[int64](1)
	}
}

// failNode takes a Node down. Its Pod is not ready any more, and does not go when it is deleted.
func failNode(ctx context.Context, node *corev1.Node, pods []corev1.Pod) {
	GinkgoHelper()
	change(ctx, node, func(n *corev1.Node) { n.Labels[testbed.LabelNeverReady] = "true" })
	// The taint has to come first: the DaemonSet controller counts again when the Pod changes, but not when its Node is tainted.
	Eventually(func() []corev1.Taint { refresh(ctx, node); return node.Spec.Taints }).WithContext(ctx).Should(
		ContainElement(HaveField("Effect", corev1.TaintEffectNoSchedule)))
	i := slices.IndexFunc(pods, func(p corev1.Pod) bool { return p.Spec.NodeName == node.Name })
	change(ctx, &pods[i], func(p *corev1.Pod) { p.Labels[testbed.LabelStopDelay] = "1h" })
	nextSecond() // A Pod that is unready since the second of its start looks as if it were still starting.
	status := `{"status":{"conditions":[{"type":"Ready","status":"False","lastTransitionTime":"` + time.Now().Format(time.RFC3339) + `"}]}}`
	Expect(k8s.Status().Patch(ctx, &pods[i], client.RawPatch(types.StrategicMergePatchType, []byte(status)))).To(Succeed())
}

// stuckOn waits until a Pod runs the template with the given restartedAt value and is not ready.
func stuckOn(ctx SpecContext, w client.Object, name, stamp string) {
	GinkgoHelper()
	Eventually(func() []corev1.Pod { return podsOf(ctx, w) }).WithContext(ctx).Should(ContainElement(And(
		HaveField("ObjectMeta.Name", name),
		HaveField("ObjectMeta.Annotations", HaveKeyWithValue(v1alpha1.RestartedAtAnnotation, stamp)),
		HaveField("Status.Phase", corev1.PodRunning))))
}

//go:build cluster

package integration

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// These specs share one wait. Only the specs labelled long need it to last minutes.
var _ = Describe("After a wait", Ordered, func() {
	const waiters = 20
	var (
		namespace, busy string
		waiting         []client.Object
		manual          []client.Object
		paused          *appsv1.Deployment
		mark            testbed.AuditMark

		fought   *appsv1.Deployment
		resetter *owningOperator

		onLostNode *appsv1.Deployment
		gone       *corev1.Node

		stuck *appsv1.Deployment
	)

	BeforeAll(func(ctx SpecContext) {
		busy = newNamespace(ctx)
		fought, resetter = deploymentWithResetTemplate(ctx, busy)
		onLostNode, gone = losingNode(ctx, busy)
		stuck = stuckRestart(ctx)
		namespace = newNamespace(ctx)
		waiting, manual, paused = waitingRequests(ctx, namespace, waiters)
		mark = bed.Audit().Mark()
	}, NodeTimeout(pollTimeout*3))

	It("a request that waits has not been written, whatever it waits for", longSpec, func(ctx SpecContext) {
		end := time.Now().Add(shortOrFull(2*time.Minute, 10*time.Minute))
		Eventually(time.Now).WithContext(ctx).WithTimeout(time.Until(end) + pollTimeout).WithPolling(time.Second).
			Should(BeTemporally(">=", end))
		// Nobody knows when a pause ends, so KICK reports it once, when it has become long.
		reportOfPause := HaveExactElements("update kickrequests status deployment-paused 200", HavePrefix("create events  paused."))
		Eventually(func() []string { return kickWrites(namespace, mark) }).WithContext(ctx).Should(Or(BeEmpty(), reportOfPause))
	}, NodeTimeout(15*time.Minute))

	It("a paused Deployment is still paused, and restarts once when it is resumed", func(ctx SpecContext) {
		refresh(ctx, paused)
		Expect(paused.Spec.Paused).To(BeTrue())
		Expect(stampOf(ctx, paused)).To(BeEmpty())
		reasonOf(ctx, v1alpha1.ReasonPaused, paused)
		change(ctx, paused, func(d *appsv1.Deployment) { d.Spec.Paused = false })
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, paused)
		expectRestarts(ctx, 1, paused)
	}, NodeTimeout(pollTimeout))

	It("the Pods of workloads with update strategy OnDelete still run; the request ends when somebody replaces them",
		func(ctx SpecContext) {
			reasonOf(ctx, v1alpha1.ReasonAwaitingManualReplacement, manual...)
			nextSecond() // A Pod from the second of the last change would count as stale.
			for _, w := range manual {
				for _, pod := range podsOf(ctx, w) {
					Expect(pod.Annotations).NotTo(HaveKey(v1alpha1.RestartedAtAnnotation), "KICK deleted a Pod")
				}
				deletePods(ctx, w)
			}
			waitForPhase(ctx, v1alpha1.PhaseSucceeded, manual...)
			expectRestarts(ctx, 1, manual...)
		}, NodeTimeout(pollTimeout))

	It("the first opening restarts each waiting workload once", func(ctx SpecContext) {
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = v1alpha1.Schedule{} })
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, waiting...)
		expectRestarts(ctx, 1, waiting...)
	}, NodeTimeout(pollTimeout))

	It("an operator that resets the template causes no endless restart loop", longSpec, func(ctx SpecContext) {
		Eventually(func(g Gomega) {
			found, err := requestOf(ctx, fought)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(found.Status.Phase).To(Equal(v1alpha1.PhaseFailed))
			stalled := meta.FindStatusCondition(found.Status.Conditions, v1alpha1.ConditionStalled)
			g.Expect(stalled.Reason).To(Equal(v1alpha1.ReasonStampRemoved))
			g.Expect(stalled.Message).To(ContainSubstring(resettingManager))
		}).WithContext(ctx).WithTimeout(2 * pollTimeout).Should(Succeed())
		barrier(ctx, busy)
		Expect(resetter.resets.Load()).To(BeEquivalentTo(4), "the first restart and three more")
	}, NodeTimeout(pollTimeout*3))

	It("a restart that makes no progress can be rolled back, and is not repeated before the next change", longSpec, func(ctx SpecContext) {
		waitForPhase(ctx, v1alpha1.PhaseExecuting, stuck)
		kubectl(ctx, "rollout", "undo", kubectlName(stuck), "-n", stuck.Namespace)
		waitForPhase(ctx, v1alpha1.PhaseFailed, stuck)
		reasonOf(ctx, v1alpha1.ReasonRolledBack, stuck)
		barrier(ctx, busy)
		Expect(stampOf(ctx, stuck)).To(BeEmpty())

		Expect(k8s.DeleteAllOf(ctx, &corev1.ResourceQuota{}, client.InNamespace(stuck.Namespace))).To(Succeed())
		rewrite(ctx, secret(stuck.Namespace, "db", ""), "3")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, stuck)
		expectRestarts(ctx, 2, stuck)
	}, NodeTimeout(pollTimeout*2))

	It("the Pods of a lost Node have come back elsewhere, with the current content", longSpec, func(ctx SpecContext) {
		Eventually(func(g Gomega) {
			g.Expect(complete(ctx, onLostNode)).To(BeTrue())
			g.Expect(podsOf(ctx, onLostNode)).To(HaveEach(HaveField("Spec.NodeName", Not(Equal(gone.Name)))))
		}).WithContext(ctx).Should(Succeed())
		barrier(ctx, busy)
		expectRestarts(ctx, 1, onLostNode)
	}, NodeTimeout(pollTimeout*2))
})

// waitingRequests makes requests that wait for a window, for the resume of a Deployment and for people who delete Pods.
func waitingRequests(ctx SpecContext, namespace string, count int) (waiting, manual []client.Object, paused *appsv1.Deployment) {
	GinkgoHelper()
	source := secret(namespace, "db", "1")
	stateful := statefulSet(namespace, "stateful", envFromSecret("db"))
	daemons := daemonSet(namespace, "daemons", envFromSecret("db"))
	stateful.Spec.UpdateStrategy.Type = appsv1.OnDeleteStatefulSetStrategyType
	daemons.Spec.UpdateStrategy.Type = appsv1.OnDeleteDaemonSetStrategyType
	stateful.Labels["gate"] = "open"
	daemons.Labels["gate"] = "open"
	manual = []client.Object{stateful, daemons}
	paused = deployment(namespace, "paused", envFromSecret("db"))
	paused.Labels["gate"] = "open"
	objects := []client.Object{source, stateful, daemons, paused}
	for i := range count {
		w := deployment(namespace, fmt.Sprintf("waiting-%d", i), envFromSecret("db"))
		w.Labels["gate"] = "closed"
		objects = append(objects, w)
		waiting = append(waiting, w)
	}
	create(ctx, objects...)
	workloads := append([]client.Object{paused}, append(manual, waiting...)...)
	waitForRollouts(ctx, workloads...)
	closed := selectAllPolicy(namespace)
	open := selectAllPolicy(namespace)
	closed.Spec.Discovery.WorkloadSelector.MatchLabels = map[string]string{"gate": "closed"}
	gateClosers[v1alpha1.ReasonOutsideSchedule](&closed.Spec)
	open.Name = "open"
	open.Spec.Restart.Canary = new(int32(0)) // Both workloads with OnDelete have to wait for their Pods at once.
	open.Spec.Discovery.WorkloadSelector.MatchLabels = map[string]string{"gate": "open"}
	create(ctx, closed, open)
	Eventually(func() string { return ledgerVersionOrEmpty(ctx, namespace) }).WithContext(ctx).ShouldNot(BeEmpty())
	change(ctx, paused, func(d *appsv1.Deployment) { d.Spec.Paused = true })

	var lastChange time.Time
	for _, value := range []string{"2", "3", "4"} {
		nextSecond()
		lastChange = time.Now().Truncate(time.Second)
		rewrite(ctx, source, value)
		waitForPhase(ctx, v1alpha1.PhaseExecuting, manual...)
	}
	Eventually(func(g Gomega) { // The phases are the same as after the first change.
		for _, w := range workloads {
			found, err := requestOf(ctx, w)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(found.Status.LatestObservedDependencyChange).To(HaveField("Time", BeTemporally(">=", lastChange)))
		}
	}).WithContext(ctx).Should(Succeed())
	waitForPhase(ctx, v1alpha1.PhaseWaitingForGate, waiting...)
	waitForPhase(ctx, v1alpha1.PhaseWaitingForRollout, paused)
	reasonOf(ctx, v1alpha1.ReasonAwaitingManualReplacement, manual...)
	settled(ctx, closed, int32(count), 1)
	settled(ctx, open, 3, 1)
	return waiting, manual, paused
}

// resettingManager is the field manager of the owning operator.
const resettingManager = "owning-operator"

// owningOperator puts the template of a Deployment back a moment after each write, as an operator does that owns it.
type owningOperator struct{ resets atomic.Int32 }

func (o *owningOperator) run(ctx context.Context, name client.ObjectKey) {
	for ctx.Err() == nil {
		d := &appsv1.Deployment{}
		if err := k8s.Get(ctx, name, d); err == nil && d.Spec.Template.Annotations[v1alpha1.RestartedAtAnnotation] != "" {
			time.Sleep(time.Second) // This is how slow the operator is; nothing waits for it.
			if k8s.Get(ctx, name, d) == nil {
				d.Spec.Template.Annotations = nil
				if k8s.Update(ctx, d, client.FieldOwner(resettingManager)) == nil {
					o.resets.Add(1)
				}
			}
		}
		time.Sleep(pollInterval)
	}
}

// deploymentWithResetTemplate makes a Deployment that is stale and whose restartedAt annotation is removed before its Pods are replaced.
func deploymentWithResetTemplate(ctx SpecContext, namespace string) (*appsv1.Deployment, *owningOperator) {
	GinkgoHelper()
	source := secret(namespace, "fought", "1")
	w := deployment(namespace, "fought", envFromSecret("fought"), podLabel(testbed.LabelStartDelay, "5s"))
	create(ctx, source) // Before the workload, so that its Pods have this value: the restarts that are counted are for the next change.
	Expect(k8s.Create(ctx, w, client.FieldOwner(resettingManager))).To(Succeed())
	waitForRollouts(ctx, w)
	adopted(ctx, namespace)
	operator := &owningOperator{}
	background, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		operator.run(background, client.ObjectKeyFromObject(w))
	}()
	DeferCleanup(func() {
		stop()
		<-done
	})
	rewrite(ctx, source, "2")
	Eventually(operator.resets.Load).WithContext(ctx).Should(BeNumerically(">=", 1))
	return w, operator
}

// stuckRestart makes a Deployment that KICK restarts while the quota allows no further Pod.
func stuckRestart(ctx SpecContext) *appsv1.Deployment {
	GinkgoHelper()
	namespace := newNamespace(ctx)
	source := secret(namespace, "db", "1")
	w := deployment(namespace, "web", envFromSecret("db"))
	create(ctx, source, w)
	waitForRollouts(ctx, w)
	create(ctx, selectAllPolicy(namespace))
	waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
	create(ctx, podQuota(namespace, "1"))
	nextSecond()
	rewrite(ctx, source, "2")
	waitForPhase(ctx, v1alpha1.PhaseExecuting, w)
	return w
}

// losingNode makes a Deployment whose Pods were restarted and then lost a Node.
func losingNode(ctx SpecContext, namespace string) (*appsv1.Deployment, *corev1.Node) {
	GinkgoHelper()
	added := nodes(ctx, namespace, 2)
	source := secret(namespace, "bereft", "1")
	w := deployment(namespace, "bereft", envFromSecret("bereft"))
	w.Spec.Replicas = ptr.To[int32](4)
	w.Spec.Template.Spec.NodeSelector = map[string]string{nodeLabel: namespace}
	create(ctx, source, w)
	waitForRollouts(ctx, w)
	waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
	rewrite(ctx, source, "2")
	waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
	lost := added[0]
	if podsOf(ctx, w)[0].Spec.NodeName != lost.Name { // The scheduler may have put all Pods on one node.
		lost = added[1]
	}
	Expect(k8s.Delete(ctx, lost)).To(Succeed())
	return w, lost
}

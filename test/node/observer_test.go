//go:build cluster

package node

import (
	"context"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/node/internal/truth"
)

// observer observes the namespace of a spec.
type observer struct {
	ctx       context.Context
	namespace string
	truth     truth.Folder
	verifier  *verifier
}

// eventually gives up at once when KICK has made a false claim.
func (o observer) eventually(check func(Gomega)) {
	GinkgoHelper()
	Eventually(func(g Gomega) {
		if err := o.verifier.firstError(); err != nil {
			StopTrying(err.Error()).Now()
		}
		check(g)
	}).WithContext(o.ctx).Should(Succeed())
}

func (o observer) runs(g Gomega, w client.Object) []truth.Run {
	runs, err := o.truth.Runs()
	g.Expect(err).NotTo(HaveOccurred())
	return slices.DeleteFunc(runs, func(run truth.Run) bool { return run.Workload != w.GetName() })
}

// awaitReads waits until the containers of a workload have read exactly these values, and only the last one runs.
func (o observer) awaitReads(w client.Object, values ...string) {
	GinkgoHelper()
	var expected []any
	for i, value := range values {
		expected = append(expected, And(HaveField("Value", value), HaveField("Running", i == len(values)-1)))
	}
	o.eventually(func(g Gomega) {
		g.Expect(o.runs(g, w)).To(HaveExactElements(expected...), "the runs of %s", w.GetName())
	})
}

func (o observer) pods(g Gomega, w client.Object) []corev1.Pod {
	var pods corev1.PodList
	g.Expect(watched.List(o.ctx, &pods, client.InNamespace(o.namespace), labelsOf(w.GetName()))).To(Succeed())
	return pods.Items
}

// awaitPod returns the only Pod of a workload, once it matches.
func (o observer) awaitPod(w client.Object, matcher OmegaMatcher) (pod *corev1.Pod) {
	GinkgoHelper()
	o.eventually(func(g Gomega) {
		pods := o.pods(g, w)
		g.Expect(pods).To(HaveExactElements(matcher))
		pod = &pods[0]
	})
	return pod
}

func haveContainer(field string, value any) OmegaMatcher {
	return HaveField("Status.ContainerStatuses", ContainElement(HaveField(field, value)))
}

func beReady() OmegaMatcher { return haveContainer("Ready", true) }

func waitWith(reason string) OmegaMatcher {
	return haveContainer("State.Waiting", And(Not(BeNil()), HaveField("Reason", reason)))
}

// awaitRunning waits until the first container of each workload has read a value and is reported as ready.
func (o observer) awaitRunning(value string, workloads ...client.Object) {
	GinkgoHelper()
	for _, w := range workloads {
		o.awaitReads(w, value)
		o.awaitPod(w, beReady())
	}
}

// awaitSourceOnRecord waits for KICK's first read of the source.
func (o observer) awaitSourceOnRecord() {
	GinkgoHelper()
	o.eventually(func(g Gomega) {
		var ledgers v1alpha1.KickLedgerList
		g.Expect(watched.List(o.ctx, &ledgers)).To(Succeed())
		g.Expect(ledgers.Items).To(ContainElement(And(
			HaveField("SourceNamespace", o.namespace), HaveField("Records", ContainElement(HaveField("Name", sourceName))))))
	})
}

// awaitManaged waits until the policy selects a workload.
func (o observer) awaitManaged() {
	GinkgoHelper()
	o.eventually(func(g Gomega) {
		var policies v1alpha1.KickPolicyList
		g.Expect(watched.List(o.ctx, &policies, client.InNamespace(o.namespace))).To(Succeed())
		g.Expect(policies.Items).To(ContainElement(HaveField("Status.MatchedWorkloads", Equal(new(int32(1))))))
	})
}

// awaitRequest returns the status of a workload's request, once it is about the last change and matches.
func (o observer) awaitRequest(w client.Object, matcher OmegaMatcher) (status *v1alpha1.KickRequestStatus) {
	GinkgoHelper()
	o.eventually(func(g Gomega) {
		var requests v1alpha1.KickRequestList
		g.Expect(watched.List(o.ctx, &requests, client.InNamespace(o.namespace))).To(Succeed())
		var request v1alpha1.KickRequest
		g.Expect(requests.Items).To(ContainElement(HaveField("Spec.TargetRef.Name", w.GetName()), &request))
		status = &request.Status
		g.Expect(o.verifier.lastChange().isKnownTo(status)).To(BeTrue(), "%s is not about the last change: %+v", request.Name, status)
		g.Expect(status).To(matcher)
	})
	return status
}

func haveReason(reason string) OmegaMatcher {
	return WithTransform((*v1alpha1.KickRequestStatus).Ready, HaveField("Reason", reason))
}

func haveEnded() OmegaMatcher { return HaveField("Phase", Satisfy(v1alpha1.Phase.Terminal)) }

// beDecided matches a request that waits for more than KICK's first check and the quiet period, or for nothing.
func beDecided() OmegaMatcher {
	return Not(Or(HaveField("Phase", BeElementOf(v1alpha1.Phase(""), v1alpha1.PhasePending)), haveReason(v1alpha1.ReasonQuietPeriod)))
}

// revisions counts the Pod templates that a workload has had.
func (o observer) revisions(w client.Object) int {
	GinkgoHelper()
	var list client.ObjectList = &appsv1.ControllerRevisionList{}
	if _, isDeployment := w.(*appsv1.Deployment); isDeployment {
		list = &appsv1.ReplicaSetList{}
	}
	Expect(k8s.List(o.ctx, list, client.InNamespace(o.namespace), labelsOf(w.GetName()))).To(Succeed())
	return meta.LenList(list)
}

// awaitOneRestart waits for the end of a workload's request. By then one restart has to have led to these reads.
func (o observer) awaitOneRestart(w client.Object, reads ...string) {
	GinkgoHelper()
	status := o.awaitRequest(w, haveEnded())
	Expect(status.Phase).To(Equal(v1alpha1.PhaseSucceeded), "%s: %s", w.GetName(), status.Ready().Message)
	o.awaitReads(w, reads...)
	Expect(o.revisions(w)).To(Equal(2), "the revisions of %s", w.GetName())
}

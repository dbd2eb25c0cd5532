//go:build cluster

package node

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// awaitNoRestart waits until KICK has settled the last change, and checks that the first container has read it.
func (s *scenario) awaitNoRestart(web *appsv1.Deployment) {
	GinkgoHelper()
	status := s.awaitRequest(web, haveEnded())
	Expect(status.Phase).To(Equal(v1alpha1.PhaseNoLongerRequired), status.Ready().Message)
	s.awaitRunning("new", web)
	Expect(s.kick("wait", "deployment/web", "--timeout", pollTimeout.String())).Error().NotTo(HaveOccurred())
	Expect(s.revisions(web)).To(Equal(1))
}

// awaitStartError waits until the kubelet has tried to start the Pod of a workload, and has found a source or a key missing.
func (o observer) awaitStartError(w client.Object) {
	GinkgoHelper()
	pod := o.awaitPod(w, HaveField("Status.Phase", corev1.PodPending))
	o.eventually(func(g Gomega) {
		var events corev1.EventList
		g.Expect(k8s.List(o.ctx, &events, client.InNamespace(o.namespace), client.MatchingFields{"involvedObject.name": pod.Name})).To(Succeed())
		g.Expect(events.Items).To(ContainElement(HaveField("Reason", BeElementOf("Failed", "FailedMount"))))
	})
}

// onTheNodeOf keeps a Pod unschedulable until a Pod of another workload is scheduled. Only the scheduler checks Pod affinity.
// The kubelet checks a node selector again, and rejects the Pod if the scheduler sees a new label of the node before it does.
func onTheNodeOf(w client.Object) podOption {
	return func(pod *corev1.PodSpec) {
		term := corev1.PodAffinityTerm{LabelSelector: selecting(w.GetName()), TopologyKey: corev1.LabelHostname}
		pod.Affinity = &corev1.Affinity{
			PodAffinity: &corev1.PodAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{term}},
		}
	}
}

var _ = Describe("A first deploy stays at one rollout", func() {
	DescribeTable("if its Secret comes late",
		func(ctx SpecContext, reads podOption) {
			s := newScenario(ctx)
			web := s.deployment(reads)
			s.create(web)
			s.awaitManaged()
			s.awaitStartError(web)

			s.change("new", func() { s.create(secret("new")) })
			s.awaitNoRestart(web)
		},
		Entry("for a variable", podOption(secretKeyRef)),
		Entry("for a volume", podOption(secretVolume)),
	)

	DescribeTable("if a key that it requires comes late",
		func(ctx SpecContext, reads podOption) {
			s := newScenario(ctx)
			source := secret("")
			web := s.deployment(reads)
			source.Data = map[string][]byte{"other": []byte("same")}
			s.deploy(source, web)
			s.awaitStartError(web)

			s.rewrite(source, "new")
			s.awaitNoRestart(web)
		},
		Entry("for a variable", podOption(secretKeyRef)),
		Entry("for a volume", podOption(secretItem)),
	)

	It("if its Pod is unschedulable during a change, and is bound afterwards", func(ctx SpecContext) {
		s := newScenario(ctx)
		source := secret("old")
		store := s.statefulSet(secretKeyRef)
		web := s.deployment(secretKeyRef, onTheNodeOf(store))
		s.deploy(source, web)
		s.awaitPod(web, HaveField("Status.Conditions", ContainElement(HaveField("Reason", corev1.PodReasonUnschedulable))))

		s.rewrite(source, "new")
		s.awaitRequest(web, beDecided())
		s.create(store)
		s.awaitNoRestart(web)
	})
})

//go:build cluster

package integration

import (
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

var _ = Describe("A degraded or busy workload", func() {
	It("restarts under a PodDisruptionBudget with no allowed disruptions if its rollout surges", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		web := deployment(namespace, "web", envFromSecret("db"))
		web.Spec.Replicas = new(int32(3))
		adoptConsumers(ctx, asIs, source, web)
		createPDB(ctx, namespace, 1)
		makeOnePodUnready(ctx, web)
		rewrite(ctx, source, "2")
		expectRestarts(ctx, 1, web)
	}, NodeTimeout(pollTimeout*2))

	It("restarts while it is scaled up", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		web := deployment(namespace, "web", envFromSecret("db"), podLabel(testbed.LabelHold, "true"))
		adoptConsumers(ctx, asIs, source, web)
		scaleTo(ctx, web, 2)
		Eventually(func() []corev1.Pod { return podsOf(ctx, web) }).WithContext(ctx).Should(HaveLen(2))
		rewrite(ctx, source, "2")
		stampedAgain(ctx, web, "")
		finishRollouts(ctx, web)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, web)
		expectRestarts(ctx, 1, web)
	}, NodeTimeout(pollTimeout*2))

	It("is not blamed for a Pod that was Pending before the restart", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		full := nodes(ctx, namespace, 3)[0]
		source := secret(namespace, "db", "1")
		agent := daemonSet(namespace, "agent", envFromSecret("db"), onAllNodes(namespace))
		agent.Spec.UpdateStrategy.RollingUpdate = &appsv1.RollingUpdateDaemonSet{MaxUnavailable: new(intstr.FromInt32(2))}
		port := []corev1.ContainerPort{{ContainerPort: 80, HostPort: 80}}
		app(&agent.Spec.Template).Ports = port
		quotaUser := &corev1.Pod{ObjectMeta: metadata(namespace, "squatter"), Spec: corev1.PodSpec{
			NodeName: full.Name, Containers: []corev1.Container{{Name: "app", Image: "registry.example/app", Ports: port}},
		}}
		create(ctx, quotaUser, source, agent)
		Eventually(func() int32 { refresh(ctx, agent); return agent.Status.NumberAvailable }).WithContext(ctx).Should(BeEquivalentTo(2))
		create(ctx, policyWith(namespace, func(p *v1alpha1.KickPolicySpec) { p.Restart.RolloutDeadline = lasts(10 * time.Second) }))
		nextSecond()
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, agent)
		found := existingRequest(ctx, agent)
		sentence := found.Status.Ready().Message
		Expect(sentence).To(ContainSubstring("are not ready: agent-"))
		Expect(found.Status.History).To(ConsistOf(HaveField("Failure", "")))
		Expect(pluginOutput(ctx, "wait", "daemonset/agent", "-n", namespace, "--strict")).To(ContainSubstring(sentence))
		Expect(explained(ctx, agent).Result).To(HaveField("Text", sentence))
	}, NodeTimeout(pollTimeout*2))

	It("waits for a required key of a source with very many keys", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		web := deployment(namespace, "web", envOfKey("db", "key7"))
		for i := range 300 {
			source.Data[fmt.Sprintf("key%d", i)] = []byte("1")
		}
		adoptConsumers(ctx, asIs, source, web)
		change(ctx, source, func(s *corev1.Secret) { delete(s.Data, "key7") })
		Expect(blocked(ctx, v1alpha1.ReasonMissingSource, web).Status.Gate.Message).To(ContainSubstring("the key key7 of secret/db"))
		Expect(explained(ctx, web).Gate).To(ContainElement(HaveField("Reason", v1alpha1.ReasonMissingSource)))
		change(ctx, source, func(s *corev1.Secret) { s.Data["key7"] = []byte("2") })
		expectRestarts(ctx, 1, web)
	}, NodeTimeout(pollTimeout*2))
})

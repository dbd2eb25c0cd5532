//go:build cluster

package integration

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// kubectlWait waits for a condition of the request of a Deployment, as a pipeline does.
func kubectlWait(ctx context.Context, w client.Object, condition string) {
	GinkgoHelper()
	kubectl(ctx, "wait", "--for=condition="+condition, "kickrequest/deployment-"+w.GetName(),
		"--namespace", w.GetNamespace(), "--timeout", pollTimeout.String())
}

// live checks that every Pod of a workload runs the template with its request's restartedAt value.
func live(ctx context.Context, w client.Object) {
	GinkgoHelper()
	found := existingRequest(ctx, w)
	pods := podsOf(ctx, w)
	Expect(pods).NotTo(BeEmpty())
	for _, pod := range pods {
		Expect(pod.Annotations).To(HaveKeyWithValue(v1alpha1.RestartedAtAnnotation, found.Status.CurrentRollout.Stamp), pod.Name)
		Expect(pod.Status.Conditions).To(ContainElement(And(
			HaveField("Type", corev1.PodReady), HaveField("Status", corev1.ConditionTrue))), pod.Name)
	}
}

var _ = Describe("kubectl wait --for=condition=Ready", func() {
	It("returns when the new content is live, and not before", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"), unready)
		w.Spec.Replicas = ptr.To[int32](2)
		create(ctx, source, w)
		finishRollouts(ctx, w)
		adopted(ctx, namespace)
		for _, value := range []string{"2", "3"} {
			before := stampOf(ctx, w)
			rewrite(ctx, source, value)
			stampedAgain(ctx, w, before)
			barrier(ctx, namespace)
			kubectlWait(ctx, w, v1alpha1.ConditionReady+"=false") // The new Pods are not ready yet.
			finishRollouts(ctx, w)
			kubectlWait(ctx, w, v1alpha1.ConditionReady)
			live(ctx, w)
		}
		expectRestarts(ctx, 2, w)
	}, NodeTimeout(pollTimeout*2))
})

//go:build cluster

package integration

import (
	"context"
	"encoding/json"
	"net/http"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func enforcePodSecurity(ctx context.Context, namespace, level string) {
	GinkgoHelper()
	kubectl(ctx, "label", "namespace", namespace, "pod-security.kubernetes.io/enforce="+level, "--overwrite")
}

// withHostPID violates the level baseline.
func withHostPID(t *corev1.PodTemplateSpec) { t.Spec.HostPID = true }

func recreating(d *appsv1.Deployment) *appsv1.Deployment {
	d.Spec.Strategy = appsv1.DeploymentStrategy{Type: appsv1.RecreateDeploymentStrategyType}
	return d
}

// tryPod asks the API server whether it would admit a new Pod of a workload.
func tryPod(ctx context.Context, w client.Object) error {
	return k8s.Create(ctx, &corev1.Pod{ObjectMeta: metadata(w.GetNamespace(), "try"), Spec: *templateOf(w).Spec.DeepCopy()}, client.DryRunAll)
}

var _ = Describe("A namespace that raises its Pod Security level", func() {
	It("keeps the Pods that it would not admit again, until the level is lowered", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		web := recreating(deployment(namespace, "web", envFromSecret("db"), withHostPID))
		store := statefulSet(namespace, "store", envFromSecret("db"), withHostPID)
		compliant := recreating(deployment(namespace, "worker", envFromSecret("db")))
		adoptConsumers(ctx, asIs, source, web, store, compliant)
		enforcePodSecurity(ctx, namespace, "baseline")
		Eventually(tryPod).WithContext(ctx).WithArguments(web).Should(MatchError(ContainSubstring("violates PodSecurity")))

		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, compliant)
		for _, w := range []client.Object{web, store} {
			Expect(blocked(ctx, v1alpha1.ReasonPodSecurity, w).Status.Ready().Message).To(ContainSubstring("hostPID=true"))
		}
		expectRestarts(ctx, 0, web, store)

		enforcePodSecurity(ctx, namespace, "privileged")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, web, store)
		expectRestarts(ctx, 1, web, store, compliant)
	}, NodeTimeout(pollTimeout*2))

	It("does not block Pods that a mutating webhook makes compliant", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		web := recreating(deployment(namespace, "web", envFromSecret("db"), withHostPID))
		enforcePodSecurity(ctx, namespace, "baseline")
		removeHostPID(ctx, web)
		adoptConsumers(ctx, asIs, source, web)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, web)
		expectRestarts(ctx, 1, web)
	}, NodeTimeout(pollTimeout*2))

	It("lets an override through, for a webhook that is newer than the Pods", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		web := recreating(deployment(namespace, "web", envFromSecret("db"), withHostPID))
		adoptConsumers(ctx, asIs, source, web)
		enforcePodSecurity(ctx, namespace, "baseline")
		removeHostPID(ctx, web)
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonPodSecurity, web)
		pluginOutput(ctx, "restart", "deployment/web", "-n", namespace, "--override", "--wait")
		expectRestarts(ctx, 1, web)
	}, NodeTimeout(pollTimeout*2))
})

// removeHostPID registers a webhook that fixes the Pods of a workload, and returns when the API server calls it.
func removeHostPID(ctx context.Context, w client.Object) {
	GinkgoHelper()
	fix := func(_ context.Context, request admission.Request) admission.Response {
		var pod corev1.Pod
		if err := json.Unmarshal(request.Object.Raw, &pod); err != nil {
			return admission.Errored(http.StatusBadRequest, err)
		}
		pod.Spec.HostPID = false
		fixed, _ := json.Marshal(pod) // A decoded Pod can be encoded.
		return admission.PatchResponseFromRaw(request.Object.Raw, fixed)
	}
	registerMutatingWebhook(ctx, w.GetNamespace(), "true", fix, admissionv1.RuleWithOperations{
		Operations: []admissionv1.OperationType{admissionv1.Create},
		APIGroups:  []string{""}, APIVersions: []string{"v1"}, Resources: []string{"pods"},
	})
	Eventually(func(g Gomega) {
		pod := &corev1.Pod{ObjectMeta: metadata(w.GetNamespace(), "try"), Spec: *templateOf(w).Spec.DeepCopy()}
		g.Expect(k8s.Create(ctx, pod, client.DryRunAll)).To(Succeed())
		g.Expect(pod.Spec.HostPID).To(BeFalse())
	}).WithContext(ctx).Should(Succeed())
}

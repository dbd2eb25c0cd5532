//go:build cluster

package integration

import (
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// podQuota limits the number of Pods in a namespace.
func podQuota(namespace, pods string) *corev1.ResourceQuota {
	return &corev1.ResourceQuota{
		Namespace: namespace, Name: "small",
		Spec: corev1.ResourceQuotaSpec{Hard: corev1.ResourceList{corev1.ResourcePods: resource.MustParse(pods)}},
	}
}

// requestMessage is the message of the request of a workload.
func requestMessage(ctx SpecContext, w client.Object) string {
	GinkgoHelper()
	found := existingRequest(ctx, w)
	return meta.FindStatusCondition(found.Status.Conditions, v1alpha1.ConditionReady).Message
}

var _ = Describe("A restart whose Pods are refused", func() {
	It("names the quota, and succeeds once the quota is raised", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		// A Deployment needs one more Pod. A StatefulSet can recreate its Pod only if the quota allows that.
		surging := deployment(namespace, "web", envFromSecret("db"))
		replacing := statefulSet(namespace, "db", envFromSecret("db"))
		surging.Spec.Replicas = ptr.To[int32](2)
		surging.Spec.ProgressDeadlineSeconds = ptr.To[int32](12)
		surging.Spec.Strategy = appsv1.DeploymentStrategy{Type: appsv1.RollingUpdateDeploymentStrategyType}
		create(ctx, source, surging, replacing)
		waitForRollouts(ctx, surging, replacing)
		create(ctx, policyWithShortDeadline(namespace), podQuota(namespace, "2"))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, surging, replacing)
		nextSecond()

		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseFailed, surging, replacing)
		for _, w := range []client.Object{surging, replacing} {
			Expect(requestMessage(ctx, w)).To(ContainSubstring("exceeded quota: small"))
		}

		change(ctx, podQuota(namespace, "2"), func(q *corev1.ResourceQuota) { q.Spec = podQuota(namespace, "10").Spec })
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, surging)
		expectRestarts(ctx, 1, surging)
	}, NodeTimeout(pollTimeout*2))

	It("does not fail the next restart for the same missing Pod", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		web := deployment(namespace, "web", envFromSecret("db"))
		web.Spec.Replicas = new(int32(3))
		web.Spec.Strategy = appsv1.DeploymentStrategy{Type: appsv1.RecreateDeploymentStrategyType}
		adoptConsumers(ctx, func(p *v1alpha1.KickPolicySpec) { p.Restart.RolloutDeadline = lasts(12 * time.Second) }, source, web)
		quotaOf(ctx, namespace, "pods", 2)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseFailed, web)
		Eventually(func() int32 { refresh(ctx, web); return web.Status.ReadyReplicas }).WithContext(ctx).Should(BeEquivalentTo(2))

		rewrite(ctx, source, "3")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, web)
		Expect(requestMessage(ctx, web)).To(ContainSubstring("already down before the restart"))
		Expect(revisions(ctx, web)).To(Equal(3))
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("A restart whose ReplicaSet is refused", func() {
	It("is stalled, names the quota, and succeeds once the quota is gone", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		quota := quotaOf(ctx, namespace, "count/replicasets.apps", 1)
		rewrite(ctx, source, "2")
		Eventually(func() string { return existingRequest(ctx, w).Status.Ready().Reason }).WithContext(ctx).
			Should(Equal(v1alpha1.ReasonRolloutBlocked))
		Expect(requestMessage(ctx, w)).To(ContainSubstring("exceeded quota"))

		Expect(k8s.Delete(ctx, quota)).To(Succeed())
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("A volume for one node", func() {
	It("gets a warning from preview", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web", envFromSecret("db"))
		w.Spec.Strategy = appsv1.DeploymentStrategy{Type: appsv1.RollingUpdateDeploymentStrategyType}
		w.Spec.Template.Spec.Volumes = []corev1.Volume{{Name: "data",
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}
		claim := &corev1.PersistentVolumeClaim{Namespace: namespace, Name: "data"}
		claim.Spec.AccessModes = []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}
		claim.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}
		create(ctx, secret(namespace, "db", "1"), claim, w)
		Expect(pluginOutput(ctx, "preview", "-f", manifest(selectAllPolicy(namespace)))).To(
			ContainSubstring("the PersistentVolumeClaim data is ReadWriteOnce"))
	}, NodeTimeout(pollTimeout))
})

var _ = Describe("A restart whose ControllerRevision is refused", func() {
	It("is stalled, fails at its deadline, and succeeds once the quota is gone", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := statefulSet(namespace, "db", envFromSecret("db"))
		adoptConsumers(ctx, func(p *v1alpha1.KickPolicySpec) { p.Restart.RolloutDeadline = lasts(12 * time.Second) }, source, w)
		quota := quotaOf(ctx, namespace, "count/controllerrevisions.apps", 1)
		rewrite(ctx, source, "2")
		Eventually(requestMessage).WithArguments(ctx, w).Should(ContainSubstring("the rollout has not begun"))
		waitForPhase(ctx, v1alpha1.PhaseFailed, w)

		Expect(k8s.Delete(ctx, quota)).To(Succeed())
		change(ctx, w, func(s *appsv1.StatefulSet) { s.Labels = map[string]string{"ends": "the-backoff"} })
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
	}, NodeTimeout(pollTimeout*2))
})

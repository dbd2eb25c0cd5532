//go:build cluster

package integration

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var _ = Describe("A workload with more Pods than one page", func() {
	It("restarts if its only stale Pod is on the last page", onEveryVersion, func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		web := statefulSet(namespace, "web", envFromSecret("db"))
		web.Spec.PodManagementPolicy = appsv1.ParallelPodManagement
		web.Spec.Ordinals = &appsv1.StatefulSetOrdinals{Start: 900}
		adopted(ctx, namespace, source, web)
		DeferCleanup(func(ctx SpecContext) { Expect(k8s.Delete(ctx, web)).To(Succeed()) })
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
		nextSecond()
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonPolicySuspended, web)

		By("adding a page of fresh Pods before the stale one")
		nextSecond()
		change(ctx, web, func(web *appsv1.StatefulSet) {
			web.Spec.Ordinals.Start = 800
			web.Spec.Replicas = new(int32(101))
		})
		waitForRollouts(ctx, web)

		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = false })
		Eventually(stampOf).WithContext(ctx).WithArguments(web).ShouldNot(BeEmpty())
	}, NodeTimeout(pollTimeout*4))
})

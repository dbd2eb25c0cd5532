//go:build cluster

package integration

import (
	"context"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/test/testbed"
)

// startWith simulates the driver for each Pod on hold until the rollout is complete: first the status, then the container.
func startWith(ctx context.Context, version string, w *appsv1.Deployment) {
	GinkgoHelper()
	stamp := stampOf(ctx, w)
	Eventually(func(g Gomega) {
		for _, pod := range podsOf(ctx, w) {
			if pod.Labels[testbed.LabelHold] != "" && pod.Spec.NodeName != "" {
				writeCSIPodStatus(ctx, pod, "secrets", version)
				change(ctx, &pod, func(p *corev1.Pod) { delete(p.Labels, testbed.LabelHold) })
			}
		}
		g.Expect(stampsOfPods(ctx, w)).To(And(HaveLen(int(*w.Spec.Replicas)), HaveEach(stamp)))
		g.Expect(podsOf(ctx, w)).To(HaveEach(HaveField("Labels", Not(HaveKey(testbed.LabelHold)))))
	}).WithContext(ctx).Should(Succeed())
	waitForRollouts(ctx, w)
}

// thisSecond begins a new second, and returns it for --changed-since.
func thisSecond() string {
	nextSecond()
	return time.Now().Format(time.RFC3339)
}

var _ = Describe("kubectl kick wait with the CSI driver", func() {
	var web *appsv1.Deployment
	var strict []string
	BeforeEach(func(ctx SpecContext) {
		installDriver(ctx)
		web = deployment(newNamespace(ctx), "web", vaultVolume("secrets"), podLabel(testbed.LabelHold, "true"))
		web.Spec.Replicas = new(int32(2))
		create(ctx, csiPolicy(web.Namespace), web)
		startWith(ctx, "1", web)
		barrier(ctx, web.Namespace)
		strict = []string{"wait", "deploy/web", "-n", web.Namespace, "--strict", "--timeout", pollTimeout.String()}
	}, NodeTimeout(pollTimeout*2))

	It("verifies only what the driver has fetched, until --changed-since has a proof", func(ctx SpecContext) {
		since := thisSecond() // The store changes, and the driver does not poll, or its provider fails.
		Expect(pluginOutput(ctx, strict...)).To(And(ContainSubstring("the files that the CSI driver last fetched"), Not(ContainSubstring("every change made"))))
		for _, at := range []string{since, "1h"} {
			keepsWaiting(ctx, waitOn(web, "--changed-since", at), "kubectl kick restart deployment/web")
		}

		By("accepting a rotation")
		rotate(ctx, "2", web)
		Eventually(func() string { return stampOf(ctx, web) }).WithContext(ctx).ShouldNot(BeEmpty())
		startWith(ctx, "2", web)
		Expect(pluginOutput(ctx, append(strict, "--changed-since", since)...)).To(ContainSubstring("secretproviderclass/vault; every Pod mounted"))

		By("accepting a manual restart, for a driver without rotation")
		since = thisSecond()
		before := stampOf(ctx, web)
		requestManualRestart(ctx, web, false)
		Eventually(func() string { return stampOf(ctx, web) }).WithContext(ctx).ShouldNot(Equal(before))
		startWith(ctx, "3", web)
		Expect(pluginOutput(ctx, append(strict, "--changed-since", since)...)).To(ContainSubstring("every Pod mounted"))
	}, NodeTimeout(pollTimeout*3))

	It("fails with --strict if a status is newer than the Pod's container, or the statuses disagree", func(ctx SpecContext) {
		pod := podsOf(ctx, web)[0]
		remove(ctx, newObject(podStatusKind, pod.Namespace, pod.Name+"-"+pod.Namespace+"-vault", object{}))
		nextSecond()
		writeCSIPodStatus(ctx, pod, "secrets", "1")
		Expect(waitFails(ctx, web, "--strict")).To(ContainSubstring("is newer than the Pod's container"))

		remove(ctx, &pod)
		startWith(ctx, "2", web)
		Expect(waitFails(ctx, web, "--strict")).To(ContainSubstring("different versions"))
		Expect(explanationOf(ctx, web)).To(ContainSubstring("cannot be verified"))
		expectRestarts(ctx, 0, web)

		pluginOutput(ctx, "restart", "deployment/web", "-n", web.Namespace)
		Eventually(func() string { return stampOf(ctx, web) }).WithContext(ctx).ShouldNot(BeEmpty())
		startWith(ctx, "2", web)
		pluginOutput(ctx, strict...)
	}, NodeTimeout(pollTimeout*3))
})

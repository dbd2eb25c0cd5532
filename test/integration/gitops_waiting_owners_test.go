//go:build cluster

package integration

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var _ = Describe("An owner that waits for health", func() {
	BeforeEach(func(ctx SpecContext) { installGitOps(ctx, append(argoKinds, fluxKinds...)...) }, NodeTimeout(pollTimeout))

	type deploy struct {
		// canary adds web-1 as the canary of web-0.
		canary, newImage, closedWindow bool
		// unready is how many workloads, from web-0 on, have lost their readiness with the old value.
		unready int
	}
	awaitOwners := func(ctx context.Context, namespace string, withCanary bool) {
		p := selectAllPolicy(namespace)
		change(ctx, p, func(p *v1alpha1.KickPolicy) {
			p.Spec.GitOps.Provider = v1alpha1.ProviderAuto
			if withCanary {
				p.Spec.Restart.Canary = 1
			}
		})
		Eventually(func(g Gomega) {
			refresh(ctx, p)
			g.Expect(p.Status.ObservedGeneration).To(Equal(p.Generation))
		}).WithContext(ctx).Should(Succeed())
	}
	expirePassword := func(ctx context.Context, w client.Object) {
		nextSecond() // A Pod that turns unready in its first second looks as if it were still starting.
		makeOnePodUnready(ctx, w)
	}
	expectNoStamp := func(ctx context.Context, workloads ...client.Object) {
		GinkgoHelper()
		for _, w := range workloads {
			Expect(stampOf(ctx, w)).To(BeEmpty(), w.GetName())
		}
	}

	DescribeTable("finishes after one rollout of each workload:", func(ctx SpecContext, install installOwner, d deploy) {
		namespace := newNamespace(ctx)
		web := deployment(namespace, "web-0", envFromSecret("db"))
		canary := deployment(namespace, "web-1", envFromSecret("db"))
		c := commit{namespace: namespace, workloads: []client.Object{web}, newImage: d.newImage}
		if d.canary {
			c.workloads = append(c.workloads, canary)
		}
		owner := install(ctx, c)
		if d.canary {
			change(ctx, client.Object(canary), func(w client.Object) { w.GetLabels()[v1alpha1.CanaryLabel] = "true" })
		}
		awaitOwners(ctx, namespace, d.canary)
		for _, w := range c.workloads[:d.unready] {
			expirePassword(ctx, w)
		}

		owner.begin()
		expectNoStamp(ctx, c.workloads...)
		if d.closedWindow {
			window := object{"kind": "deny", "schedule": "* * * * *", "duration": "24h", "applications": []any{"*"}}
			change(ctx, project(namespace, "default"), withField([]any{window}, "spec", "syncWindows"))
			c.blockedBy(ctx, v1alpha1.ReasonOutsideSchedule)
		}
		owner.apply()
		if d.closedWindow {
			barrier(ctx, newNamespace(ctx))
			expectNoStamp(ctx, c.workloads...)
			change(ctx, project(namespace, "default"), withField(nil, "spec", "syncWindows"))
		}
		owner.finish()

		if d.newImage {
			waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, c.workloads...)
			expectNoStamp(ctx, c.workloads...)
		} else {
			waitForPhase(ctx, v1alpha1.PhaseSucceeded, c.workloads...)
		}
		expectRestarts(ctx, 1, c.workloads...)
		if d.canary && d.unready == 0 { // A workload that is down need not wait for a canary that its owner has blocked.
			Expect(existingRequest(ctx, canary).Status.CurrentRollout.StartedAt.Time).
				To(BeTemporally("<", existingRequest(ctx, web).Status.CurrentRollout.StartedAt.Time))
		}
	},
		Entry("an Application, ready Pods", waitingApplication, deploy{}),
		Entry("an Application, ready Pods, a new image", waitingApplication, deploy{newImage: true}),
		Entry("an Application, unready Pods", waitingApplication, deploy{unready: 1}),
		Entry("an Application, unready Pods, a new image", waitingApplication, deploy{unready: 1, newImage: true}),
		Entry("an Application, a canary, ready Pods", waitingApplication, deploy{canary: true}),
		Entry("an Application, a canary, an unready follower", waitingApplication, deploy{canary: true, unready: 1}),
		Entry("an Application, a canary, both unready", waitingApplication, deploy{canary: true, unready: 2}),
		Entry("an Application, a closed sync window", waitingApplication, deploy{unready: 1, closedWindow: true}),

		Entry("a Kustomization, ready Pods", waitingKustomization, deploy{}),
		Entry("a Kustomization, ready Pods, a new image", waitingKustomization, deploy{newImage: true}),
		Entry("a Kustomization, unready Pods", waitingKustomization, deploy{unready: 1}),
		Entry("a Kustomization, unready Pods, a new image", waitingKustomization, deploy{unready: 1, newImage: true}),
		Entry("a Kustomization, a canary, ready Pods", waitingKustomization, deploy{canary: true}),
		Entry("a Kustomization, a canary, an unready follower", waitingKustomization, deploy{canary: true, unready: 1}),
		Entry("a Kustomization, a canary, both unready", waitingKustomization, deploy{canary: true, unready: 2}),

		Entry("a HelmRelease, ready Pods", waitingHelmRelease, deploy{}),
		Entry("a HelmRelease, ready Pods, a new image", waitingHelmRelease, deploy{newImage: true}),
		Entry("a HelmRelease, unready Pods", waitingHelmRelease, deploy{unready: 1}),
		Entry("a HelmRelease, unready Pods, a new image", waitingHelmRelease, deploy{unready: 1, newImage: true}),
		Entry("a HelmRelease, a canary, ready Pods", waitingHelmRelease, deploy{canary: true}),
		Entry("a HelmRelease, a canary, an unready follower", waitingHelmRelease, deploy{canary: true, unready: 1}),
		Entry("a HelmRelease, a canary, both unready", waitingHelmRelease, deploy{canary: true, unready: 2}),
	)

	It("blocks as a failed HelmRelease, and finishes after the reset that KICK advises", func(ctx SpecContext) {
		s := helmFixtureIn(ctx, "hooked=false,phase=")
		owner := fluxOwner(ctx, helmReleases, s.namespace, s.web)
		report(ctx, owner, conditions(condition("Stalled", "True", "RetriesExceeded", owner.GetGeneration())))
		awaitOwners(ctx, s.namespace, false)
		expirePassword(ctx, s.web)
		Eventually(s.upgrade(ctx, "value=two", "--wait", "--timeout=1s")).WithContext(ctx).Should(Receive(HaveOccurred()))
		Expect(blocked(ctx, v1alpha1.ReasonOutOfSync, s.web).Status.Gate.Message).To(ContainSubstring("--reset"))

		change(ctx, owner, func(o *unstructured.Unstructured) {
			o.SetAnnotations(map[string]string{"reconcile.fluxcd.io/requestedAt": "now", "reconcile.fluxcd.io/resetAt": "now"})
		})
		report(ctx, owner, progressing())
		waitForMessage(ctx, s.web, forSync, "kubectl kick restart --override")
		expectNoStamp(ctx, s.web)

		By("the upgrade changes nothing but Helm's records")
		helmSucceeds(ctx, s.upgrade(ctx, "value=two", "--wait"))
		expectRestarts(ctx, 1, s.web)
	}, NodeTimeout(pollTimeout*2))
})

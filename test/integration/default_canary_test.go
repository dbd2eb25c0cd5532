//go:build cluster

package integration

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var _ = Describe("The default canary", func() {
	It("gives way to another workload when a quota refuses its Pod", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		surging := deployment(namespace, "web", envFromSecret("db"))
		surging.Spec.ProgressDeadlineSeconds = new(int32(5))
		replacing := statefulSet(namespace, "store", envFromSecret("db"))
		adoptConsumers(ctx, asIs, source, surging, replacing)
		quotaOf(ctx, namespace, "pods", 2)

		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, replacing)
		Expect(requestMessage(ctx, surging)).To(ContainSubstring("exceeded quota"))
	}, NodeTimeout(pollTimeout*2))

	It("stops a bad value, and lets a user proceed without an override under a ClusterKickPolicy", func(ctx SpecContext) {
		namespace := labelStage(ctx, newNamespace(ctx), "default-canary")
		source := secret(namespace, "db", "1")
		first := deployment(namespace, "a", envFromSecret("db"), unready)
		second := deployment(namespace, "b", envFromSecret("db"))
		create(ctx, source, first, second)
		finishRollouts(ctx, first, second)
		applyClusterPolicy(ctx, clusterPolicy("default-canary", managing))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, first, second)
		nextSecond()

		rewrite(ctx, source, "2")
		stampedAgain(ctx, first, "")
		blocked(ctx, v1alpha1.ReasonAwaitingCanary, second)
		expectRestarts(ctx, 0, second)
		pluginOutput(ctx, append(bindUserRole(ctx, namespace, "eddie", "edit"), "proceed", "deployment/b", "-n", namespace)...)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, second)
	}, NodeTimeout(pollTimeout*2))
})

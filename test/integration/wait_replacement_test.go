//go:build cluster

package integration

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/connection"
)

func deleting(ctx context.Context, object client.Object) func() {
	return func() { Expect(k8s.Delete(ctx, object)).To(Succeed()) }
}

func creating(ctx context.Context, object client.Object) func() {
	return func() { create(ctx, object) }
}

func stayAway() {}

var _ = Describe("A long wait that a watch wakes between a removal and its replacement", func() {
	Context("for the value of a Secret", func() {
		var (
			source *corev1.Secret
			late   client.Object
			w      *longWait
		)
		start := func(ctx context.Context) {
			source, late = rotatedAtClosedWindow(ctx)
			w = startLongWait(ctx, "", watchWorks, forNewPassword(source.Namespace))
		}

		It("succeeds if the Secret returns with that value, as a Helm hook does", func(ctx SpecContext) {
			start(ctx)
			w.inGap(ctx, deleting(ctx, source), creating(ctx, secret(source.Namespace, "db", newPassword)))
			openWindow(ctx, late)
			Expect(w.result(ctx)).To(Succeed())
		}, NodeTimeout(pollTimeout*2))

		It("fails if the Secret returns with the old value", func(ctx SpecContext) {
			start(ctx)
			w.inGap(ctx, deleting(ctx, source), creating(ctx, secret(source.Namespace, "db", oldPassword)))
			Expect(w.result(ctx)).To(MatchError(ContainSubstring("do not revoke")))
		}, NodeTimeout(pollTimeout*2))

		It("fails if the Secret stays deleted", func(ctx SpecContext) {
			start(ctx)
			w.inGap(ctx, deleting(ctx, source), stayAway)
			Expect(w.result(ctx)).To(MatchError(ContainSubstring("do not revoke")))
		}, NodeTimeout(pollTimeout*2))
	})

	Context("for a workload", func() {
		It("succeeds if its policy returns", func(ctx SpecContext) {
			_, late := rotatedAtClosedWindow(ctx)
			namespace := late.GetNamespace()
			bindUserRole(ctx, namespace, "pipeline", "kick-restart")
			w := startLongWait(ctx, "pipeline", watchWorks, forWorkloads(connection.SingleNamespace(namespace), late))
			w.inGap(ctx, deleting(ctx, policyForLabel(namespace, "late")), creating(ctx, policyForLabel(namespace, "late")))
			Expect(w.result(ctx)).To(Succeed())
			expectRestarts(ctx, 1, late)
		}, NodeTimeout(pollTimeout*2))

		It("fails if its policy stays deleted", func(ctx SpecContext) {
			_, late := rotatedAtClosedWindow(ctx)
			w := startLongWait(ctx, "", watchWorks, forWorkloads(connection.SingleNamespace(late.GetNamespace()), late))
			w.inGap(ctx, deleting(ctx, policyForLabel(late.GetNamespace(), "late")), stayAway)
			Expect(w.result(ctx)).To(MatchError(ContainSubstring("KICK will not restart it")))
		}, NodeTimeout(pollTimeout*2))
	})
})

var _ = Describe("A wait for a workload whose Secret only a pattern of Reloader names", func() {
	It("goes on for a user who may not list Secrets, and while the Secret is deleted", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db-1", oldPassword)
		web := deployment(namespace, "web")
		web.Annotations = map[string]string{"secret.reloader.stakater.com/reload": "db-.*"}
		create(ctx, source, web)
		waitForRollouts(ctx, web)
		policy := policyForLabel(namespace, "web")
		policy.Spec.Discovery.Honor = []v1alpha1.Tool{v1alpha1.Reloader}
		create(ctx, policy)
		closeWindow(ctx, web)
		barrier(ctx, namespace)
		rewrite(ctx, source, newPassword)
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, web)
		bindUserRole(ctx, namespace, "pipeline", "kick-restart")
		form := forWorkloads(connection.SingleNamespace(namespace), web)
		waits := []*longWait{startLongWait(ctx, "", watchWorks, form), startLongWait(ctx, "pipeline", watchWorks, form)}

		Expect(k8s.Delete(ctx, source)).To(Succeed())
		for _, w := range waits {
			Eventually(w.output.Contents).WithContext(ctx).Should(ContainSubstring("waiting for KICK to process the change"))
		}
		create(ctx, secret(namespace, "db-1", newPassword))
		openWindow(ctx, web)
		for _, w := range waits {
			Expect(w.result(ctx)).To(Succeed())
		}
	}, NodeTimeout(pollTimeout*2))
})

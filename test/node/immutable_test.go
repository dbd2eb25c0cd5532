//go:build cluster

package node

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

var _ = Describe("An immutable source that is recreated", func() {
	// The old Pod keeps the kubelet's copy alive for the new Pod, so no restart brings the new value.
	var (
		s   *scenario
		web *appsv1.Deployment
	)

	recreate := func(ctx SpecContext, successor *corev1.Secret) {
		GinkgoHelper()
		s = newScenario(ctx)
		web = s.deployment(secretKeyRef)
		source := secret("old")
		source.Immutable = new(true)
		s.deploy(source, web)
		s.awaitRunning("old", web)
		s.change("new", func() {
			s.remove(source)
			s.create(successor)
		})
	}

	awaitException := func(restarts int) {
		GinkgoHelper()
		exception := And(ContainSubstring("immutable"), MatchRegexp(`\b%s\b`, sourceName), ContainSubstring("new name"))
		Expect(s.awaitRequest(web, haveEnded()).Ready().Message).To(exception)
		Expect(s.revisions(web)).To(Equal(1 + restarts))
		out, err := s.kick("wait", "deployment/web", "--timeout", pollTimeout.String())
		Expect(err).To(HaveOccurred(), out)
		Expect(out + err.Error()).To(exception)
	}

	It("leads to one restart, and to a warning that KICK cannot verify it", func(ctx SpecContext) {
		successor := secret("new")
		successor.Immutable = new(true)
		recreate(ctx, successor)

		awaitException(1)
		s.awaitReads(web, "old", "old")
		s.eventually(func(g Gomega) {
			var events corev1.EventList
			g.Expect(k8s.List(ctx, &events, client.InNamespace(s.namespace), client.MatchingFields{"reason": "ImmutableSourceRecreated"})).To(Succeed())
			g.Expect(events.Items).To(ContainElement(HaveField("Type", corev1.EventTypeWarning)))
		})
	})

	It("is not verified at its next change either, if it has become mutable", func(ctx SpecContext) {
		successor := secret("new")
		recreate(ctx, successor)
		awaitException(1)

		s.rewrite(successor, "newer")
		awaitException(2)
		s.awaitReads(web, "old", "old", "old")
	})
})

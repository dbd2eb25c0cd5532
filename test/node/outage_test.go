//go:build cluster

package node

import (
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/node/internal/truth"
)

var _ = Describe("A workload that keeps no old Pod", func() {
	It("is not down during a healthy restart, and is down all through a crash loop without a probe", func(ctx SpecContext) {
		s := newScenario(ctx)
		source := secret("old")
		web := s.deployment(secretKeyRef)
		web.Spec.Strategy.Type = appsv1.RecreateDeploymentStrategyType
		s.deploy(source, web)
		s.awaitRunning("old", web)
		status := func() string {
			output, err := s.kick("status", "--ended", "-o", "json")
			Expect(err).NotTo(HaveOccurred())
			return output
		}
		const down = " is down"

		s.rewrite(source, "new")
		s.eventually(func(g Gomega) {
			output := status()
			Expect(output).NotTo(ContainSubstring(down))
			g.Expect(strings.Contains(output, `"phase": "`+string(v1alpha1.PhaseSucceeded)+`"`)).To(BeTrue())
		})

		s.rewrite(source, truth.Rejected)
		s.eventually(func(g Gomega) { g.Expect(status()).To(ContainSubstring(down)) })
		s.eventually(func(g Gomega) {
			Expect(status()).To(ContainSubstring(down))
			g.Expect(s.pods(g, web)).To(ConsistOf(HaveField("Status.ContainerStatuses", ConsistOf(HaveField("RestartCount", BeNumerically(">=", 2))))))
		})

		s.rewrite(source, "newer")
		s.eventually(func(g Gomega) { g.Expect(status()).NotTo(ContainSubstring(down)) })
	})
})

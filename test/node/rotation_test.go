//go:build cluster

package node

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/node/internal/truth"
)

var _ = Describe("A change", func() {
	DescribeTable("reaches a Deployment, a StatefulSet and a DaemonSet with one restart each",
		func(ctx SpecContext, source client.Object, reads podOption) {
			s := newScenario(ctx)
			workloads := []client.Object{s.deployment(reads), s.statefulSet(reads), s.daemonSet(reads)}
			s.deploy(source, workloads...)
			s.awaitRunning("old", workloads...)

			s.rewrite(source, "new")
			for _, w := range workloads {
				s.awaitOneRestart(w, "old", "new")
			}
		},
		Entry("through a variable", secret("old"), podOption(secretKeyRef)),
		Entry("through envFrom", configMap("old"), podOption(envFromConfigMap)),
		Entry("through a volume", secret("old"), podOption(secretVolume)),
		Entry("through a projected volume", secret("old"), projectedSecrets(sourceName)),
		Entry("through a subPath", configMap("old"), podOption(configMapSubPath)),
	)

	It("is reported as delivered when the old Pod has ended, long before its grace period would", func(ctx SpecContext) {
		const aDay = 24 * 60 * 60
		s := newScenario(ctx)
		source := secret("old")
		web := s.deployment(secretKeyRef, preStopHook, gracePeriod(aDay))
		s.deploy(source, web)
		s.awaitRunning("old", web)

		s.rewrite(source, "new")
		s.eventually(func(g Gomega) {
			g.Expect(s.pods(g, web)).To(ContainElement(HaveField("DeletionTimestamp", Not(BeNil()))))
		})
		s.letTimePass(web, longHook)
		s.awaitRequest(web, HaveField("Phase", v1alpha1.PhaseExecuting))

		s.send(truth.EndHook)
		s.awaitOneRestart(web, "old", "new")
	})
})

//go:build cluster

package node

import (
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/node/internal/truth"
)

var _ = Describe("A rollout that cannot finish", func() {
	It("is reported while its Pod crashes, and the correction goes out", func(ctx SpecContext) {
		s := newScenario(ctx)
		source := secret("old")
		web := s.deployment(secretKeyRef, livenessProbe)
		s.deploy(source, web)
		s.awaitRunning("old", web)

		s.rewrite(source, truth.Typo)
		Expect(s.awaitRequest(web, haveReason(v1alpha1.ReasonPodsCrashing)).Ready().Message).NotTo(ContainSubstring(truth.Typo))
		s.awaitReads(web, "old")

		s.rewrite(source, "new")
		s.awaitRequest(web, HaveField("Phase", v1alpha1.PhaseSucceeded))
		s.eventually(func(g Gomega) {
			g.Expect(s.runs(g, web)).To(And(
				ContainElement(HaveField("Running", true)), HaveEach(Or(HaveField("Running", false), HaveField("Value", "new")))))
		})
	})

	It("is left alone while its image is missing, and the Pods get the change after the rollback", func(ctx SpecContext) {
		const image = `{"spec": {"template": {"spec": {"containers": [{"name": "app", "image": %q}]}}}}`
		s := newScenario(ctx)
		s.patch(s.policy, `{"spec": {"restart": {"rolloutDeadline": "1m"}}}`)
		source := secret("old")
		web := s.deployment(secretKeyRef, func(pod *corev1.PodSpec) { app(pod).ImagePullPolicy = corev1.PullNever })
		s.deploy(source, web)
		s.awaitRunning("old", web)
		deploy := func(name string) {
			patch := client.RawPatch(types.StrategicMergePatchType, fmt.Appendf(nil, image, name))
			Expect(k8s.Patch(ctx, web, patch)).To(Succeed())
		}
		deploy("missing:1")
		s.eventually(func(g Gomega) { g.Expect(s.pods(g, web)).To(ContainElement(waitWith("ErrImageNeverPull"))) })

		s.rewrite(source, "new")
		Expect(s.awaitRequest(web, haveReason(v1alpha1.ReasonRolloutBlocked)).Ready().Message).To(ContainSubstring("ErrImageNeverPull"))
		Expect(s.revisions(web)).To(Equal(2))

		deploy(appImage)
		s.awaitRequest(web, HaveField("Phase", v1alpha1.PhaseSucceeded))
		s.awaitReads(web, "old", "new")
	})
})

//go:build cluster

package node

import (
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/node/internal/truth"
)

func (s *scenario) restartManually() error {
	nextSecond()
	_, err := s.kick("restart", "deployment/web", "--override", "--wait", "--timeout", pollTimeout.String())
	return err
}

func (o observer) awaitReplacement(web *appsv1.Deployment, old *corev1.Pod) {
	GinkgoHelper()
	o.awaitRequest(web, HaveField("Phase", v1alpha1.PhaseSucceeded))
	pod := o.awaitPod(web, And(beReady(), HaveField("Name", Not(Equal(old.Name)))))
	o.eventually(func(g Gomega) {
		g.Expect(o.runs(g, web)).To(ContainElement(truth.Run{Workload: web.Name, Pod: pod.Name, Value: "same", Running: true}))
	})
	Expect(o.revisions(web)).To(Equal(2))
}

var _ = Describe("A manual restart", func() {
	It("replaces a Pod in CrashLoopBackOff", func(ctx SpecContext) {
		s := newScenario(ctx)
		web := s.deployment(secretKeyRef)
		s.deploy(secret("same"), web)
		s.send(truth.CrashLoop(s.awaitPod(web, beReady()).Name))
		crashing := s.awaitPod(web, waitWith("CrashLoopBackOff"))

		Expect(s.restartManually()).To(Succeed())
		s.awaitReplacement(web, crashing)
	})

	It("replaces a Pod that is stuck in ContainerCreating", func(ctx SpecContext) {
		s := newScenario(ctx)
		missing := filepath.Join(string(s.truth), "missing")
		web := s.deployment(secretKeyRef, nodeFolder("missing", missing))
		s.deploy(secret("same"), web)
		s.awaitStartError(web)
		stuck := s.awaitPod(web, waitWith("ContainerCreating"))

		restarted := make(chan error, 1)
		go func() {
			defer GinkgoRecover()
			restarted <- s.restartManually()
		}()
		// The folder appears only after the new Pod, so the restart cannot have waited for the old Pod to recover.
		s.eventually(func(g Gomega) { g.Expect(s.pods(g, web)).To(ContainElement(HaveField("Name", Not(Equal(stuck.Name))))) })
		Expect(os.Mkdir(missing, 0o755)).To(Succeed())
		Eventually(restarted).WithContext(ctx).Should(Receive(Succeed()))
		s.awaitReplacement(web, stuck)
	})
})

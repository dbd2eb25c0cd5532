//go:build cluster

package integration

import (
	"os"
	"os/exec"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"
	"github.com/onsi/gomega/gexec"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

var _ = Describe("the plugin", func() {
	It("goes on waiting across a restart of the API server", longSpec, func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		editor := bindUserRole(ctx, namespace, "edith", "edit")
		night, _ := nextNight()
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = night })
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, w)
		start := func(arguments ...string) *gexec.Session {
			command := exec.CommandContext(ctx, "../../bin/kubectl-kick", append(append(arguments, "-n", namespace), editor...)...)
			command.Env = []string{"KUBECONFIG=" + bed.Kubeconfig(), "HOME=" + GinkgoT().TempDir()}
			running, err := gexec.Start(command, GinkgoWriter, GinkgoWriter)
			Expect(err).NotTo(HaveOccurred())
			Eventually(running).WithContext(ctx).Should(gbytes.Say("OutsideSchedule"))
			return running
		}
		status := start("status", "-w")
		waits := []*gexec.Session{start("restart", "deployment/web", "--wait"), start("wait", "deployment/web"), start("wait", "secret/db", "--strict")}

		server := bed.Component(testbed.APIServer)
		server.Stop()
		for _, running := range append(waits, status) {
			Eventually(running.Err).WithContext(ctx).Should(gbytes.Say("The API server is unavailable"))
		}
		Expect(server.Start(ctx)).To(Succeed())
		Eventually(func() error { // The webhook needs some time, too.
			return InterceptGomegaFailure(func() {
				change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = v1alpha1.Schedule{} })
			})
		}).WithContext(ctx).Should(Succeed())

		for _, running := range waits {
			Eventually(running).WithContext(ctx).Should(gexec.Exit(0))
		}
		Eventually(status).WithContext(ctx).Should(gbytes.Say("Succeeded"))
		Eventually(status.Signal(os.Interrupt)).WithContext(ctx).Should(gexec.Exit(0))
	}, NodeTimeout(pollTimeout*4))
})

//go:build cluster

package integration

import (
	"encoding/json"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var _ = Describe("The flags of kubectl", func() {
	It("work in every command where a user tries them", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		label(ctx, w, "team", namespace)
		run := func(arguments ...string) string { return pluginOutput(ctx, append(arguments, "-n", namespace)...) }
		requests := func(arguments ...string) []v1alpha1.KickRequest {
			var list v1alpha1.KickRequestList
			Expect(json.Unmarshal([]byte(run(append(arguments, "-o", "json")...)), &list)).To(Succeed())
			return list.Items
		}
		succeeded := ConsistOf(HaveField("Status.Phase", v1alpha1.PhaseSucceeded))

		rewrite(ctx, source, "2")
		Expect(requests("wait", "deployment/web")).To(succeeded)
		Expect(requests("status", "secret/db", "--ended", "-l", "team="+namespace)).To(succeeded)
		Expect(requests("status", "secret/other", "--ended")).To(BeEmpty())
		Expect(run("wait", "secret/db", "-o", "json")).To(And(HavePrefix("{"), ContainSubstring(`"state": "up to date"`)))
		Expect(run("scan", "secret/db")).To(ContainSubstring("none has an old value of secret/db"))
		Expect(run("scan", "deployment/web", "--exit-code")).To(ContainSubstring("is up to date"))
		Expect(run("explain", "-A", "-l", "team="+namespace)).To(HavePrefix("State:  deployment/web in namespace " + namespace))
		Expect(run("timeline", "secret/db")).To(ContainSubstring("deployment/web"))
		Expect(requests("restart", "deployment/web", "--dry-run", "--reason", "test")).To(ConsistOf(HaveField("Spec.Manual.Reason", "test")))
		Expect(requests("restart", "deployment/web", "--wait")).To(succeeded)
		Expect(requests("restart", "deployment/web", "--timeout=0")).To(succeeded)

		diagnosis, log, _ := kick(ctx, "doctor", "-n", namespace, "-v=6")
		Expect(diagnosis).To(ContainSubstring("no restart in namespace " + namespace + " needs your attention"))
		Expect(log).To(ContainSubstring("/namespaces/" + namespace + "/kickrequests"))
	}, NodeTimeout(pollTimeout*2))
})

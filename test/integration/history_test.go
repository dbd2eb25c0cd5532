//go:build cluster

package integration

import (
	"regexp"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	eventsv1 "k8s.io/api/events/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var _ = Describe("The history of a request", func() {
	It("says who overrode a freeze and why, after later restarts and without events", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		schedule := func(to v1alpha1.Schedule) {
			policy := selectAllPolicy(namespace)
			change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = to })
			Eventually(func(g Gomega) {
				refresh(ctx, policy)
				g.Expect(policy.Status.ObservedGeneration).To(Equal(policy.Generation))
			}).WithContext(ctx).Should(Succeed())
		}
		restart := func(flags ...string) {
			nextSecond()
			pluginOutput(ctx, append([]string{"restart", "deployment/web", "-n", namespace, "--wait", "--timeout", pollTimeout.String()}, flags...)...)
		}
		metrics := func() string { return scrapeAll(ctx) }
		team := `workload_namespace="` + namespace + `"`
		night, _ := nextNight()
		schedule(night)
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, w)
		Eventually(metrics).WithContext(ctx).Should(ContainSubstring(`kick_namespace_requests{phase="WaitingForGate",` + team + `} 1`))

		restart("--override", "--reason", "leaked password", "--as", "olga", "--as-group", "system:masters")
		why := MatchRegexp(`a request by olga and a change to secret/db; waited \w+ \(OutsideSchedule\); with override; reason: "leaked password"`)
		Eventually(func() string { return kubectl(ctx, "describe", "deployment/web", "-n", namespace) }).WithContext(ctx).
			Should(And(why, ContainSubstring("KickSucceeded")))

		schedule(v1alpha1.Schedule{})
		restart()
		Expect(k8s.DeleteAllOf(ctx, &eventsv1.Event{}, client.InNamespace(namespace))).To(Succeed())
		Expect(existingRequest(ctx, w).Status.History).To(And(HaveLen(2), HaveEach(HaveField("Result", v1alpha1.ReasonSucceeded))))
		Expect(pluginOutput(ctx, "explain", "deployment/web", "-n", namespace)).To(why)
		Expect(pluginOutput(ctx, "timeline", "deployment/web", "--since", "7d", "-n", namespace)).To(why)
		Eventually(func() []string { return logged(`"msg":"restart ended"`, namespace+"/deployment-web") }).WithContext(ctx).Should(ConsistOf(
			MatchRegexp(`"result":"Succeeded","sources":\["Secret/db"\],"requestedBy":"olga","reason":"leaked password","override":true,`+
				`"waitedSince":"[^"]+","waitedFor":\["OutsideSchedule"\]`),
			ContainSubstring(`"override":false`)))
		Eventually(func() []string { return regexp.MustCompile(`.*`+team+`.*`).FindAllString(metrics(), -1) }).WithContext(ctx).
			Should(HaveEach(`kick_namespace_workloads_down{` + team + `} 0`))
	}, NodeTimeout(pollTimeout*3))

	It("keeps the request beyond requestTTL", longSpec, func(ctx SpecContext) {
		_, source, w := adoptedWeb(ctx)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		_, _, untouched := adoptedWeb(ctx)
		DeferCleanup(func(ctx SpecContext) { configureKick(ctx, "requestTTL=,historyTTL=") })
		configureKick(ctx, "requestTTL=5s,historyTTL=1h")
		Eventually(func() error {
			_, err := requestOf(ctx, untouched)
			return err
		}).WithContext(ctx).Should(MatchError(ContainSubstring("not found")))
		barrier(ctx, w.Namespace)
		Expect(existingRequest(ctx, w).Status.History).To(HaveLen(1))
	}, NodeTimeout(pollTimeout*3))
})

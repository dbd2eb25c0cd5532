//go:build cluster

package integration

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func ignoredConfigMap(namespace, name, value string) *corev1.ConfigMap {
	ignored := configMap(namespace, name, value)
	ignored.Labels["kick.dev/ignore"] = "true"
	return ignored
}

var _ = Describe("A revocation beside other sources", func() {
	It("needs no flag for a ConfigMap of which only a label has changed", coreSpec, func(ctx SpecContext) {
		p := newPipeline(ctx)
		settings := configMap(p.namespace, "settings", "on")
		neighbour := deployment(p.namespace, "neighbour", envFromConfigMap("settings"))
		create(ctx, settings)
		source, _ := p.adopt(ctx, asIs, neighbour)
		change(ctx, settings, func(c *corev1.ConfigMap) { c.Labels["helm.sh/chart"] = "shop-2.0.0" })

		p.scan(ctx, withState).exit(ctx, 0)
		rewrite(ctx, source, newPassword)
		append(p.wait(ctx), p.wait(ctx, withState)...).exit(ctx, 0)
		expectRestarts(ctx, 0, neighbour)
	}, NodeTimeout(pollTimeout*2))

	It("passes an empty ConfigMap once it is declared unrelated, or its Pod is replaced", func(ctx SpecContext) {
		p := newPipeline(ctx)
		source, _ := p.adopt(ctx, func(spec *v1alpha1.KickPolicySpec) { spec.Discovery.WorkloadSelector = *selecting("web") })
		empty := &corev1.ConfigMap{ObjectMeta: metadata(p.namespace, "empty")}
		empty.Labels = nil // Without any field, it has no timestamp of a write.
		neighbour := deployment(p.namespace, "neighbour", configMapVolume("empty", ""))
		create(ctx, empty, neighbour)
		podsStarted(ctx, p.namespace, 2)

		Expect(p.scan(ctx, withState).exit(ctx, 1)).To(allMention("configmap/empty", "deployment/neighbour", "--unrelated"))
		p.scan(ctx, withState, unrelatedConfigMaps).exit(ctx, 0)
		rewrite(ctx, source, newPassword)
		undeclared := p.wait(ctx)
		p.wait(ctx, withState).exit(ctx, 0)

		undeclared.print(ctx, "configmap/empty", "deployment/neighbour", "--unrelated")
		replacePods(ctx, neighbour)
		undeclared.exit(ctx, 0)
	}, NodeTimeout(pollTimeout*2))

	It("restarts no neighbour after a leak, whether its ConfigMap waits for a freeze or is ignored", func(ctx SpecContext) {
		p := newPipeline(ctx)
		settings := configMap(p.namespace, "settings", "off")
		routes := ignoredConfigMap(p.namespace, "routes", "blue")
		neighbour := deployment(p.namespace, "neighbour", envFromConfigMap("settings"))
		proxy := deployment(p.namespace, "proxy", configMapVolume("routes", ""))
		create(ctx, settings, routes, proxy)
		waitForRollouts(ctx, proxy)
		source, web := p.adopt(ctx, duringFreeze, neighbour)
		rewrite(ctx, settings, "on")
		rewrite(ctx, routes, "green")
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, neighbour)

		p.scan(ctx, withState, unrelatedConfigMaps).exit(ctx, 0)
		rewrite(ctx, source, newPassword)
		rewrite(ctx, routes, "blue")
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, web)
		pluginOutput(ctx, "restart", "secret/db", "-n", p.namespace, "--override", "--wait")
		append(p.wait(ctx, withState), p.wait(ctx, unrelatedConfigMaps)...).exit(ctx, 0)
		expectRestarts(ctx, 0, neighbour, proxy)

		By("naming both without the flag, and not claiming that they have the password")
		Expect(p.wait(ctx).blockOn(ctx, "configmap/settings", "deployment/neighbour", "configmap/routes", "deployment/proxy", "--unrelated")).
			To(And(noneMention("has the old value"), noneMention("0 of 1 Pod")))
	}, NodeTimeout(pollTimeout*2))

	It("counts a ConfigMap that had the password, although it is ignored and declared unrelated", func(ctx SpecContext) {
		p := newPipeline(ctx)
		routes := ignoredConfigMap(p.namespace, "routes", "password: "+oldPassword)
		proxy := deployment(p.namespace, "proxy", configMapVolume("routes", ""))
		create(ctx, routes, proxy)
		waitForRollouts(ctx, proxy)
		source, web := p.adopt(ctx, asIs)

		Expect(p.scan(ctx, withState, unrelatedConfigMaps).exit(ctx, 0)).To(allMention("configmap/routes"))
		rewrite(ctx, source, newPassword)
		rewrite(ctx, routes, "password: "+newPassword)
		expectRestarts(ctx, 1, web)
		podsStarted(ctx, p.namespace, 2)
		append(p.wait(ctx), p.wait(ctx, withState, unrelatedConfigMaps)...).blockOn(ctx, "deployment/proxy")

		pluginOutput(ctx, "restart", "deployment/proxy", "-n", p.namespace, "--wait")
		p.wait(ctx, withState).exit(ctx, 0)
	}, NodeTimeout(pollTimeout*2))
})

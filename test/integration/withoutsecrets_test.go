//go:build cluster

package integration

import (
	"net/http"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// forbiddenSecretCalls lists the forbidden requests of the manager for Secrets since a mark. Dry runs by the doctor in its name do not count.
func forbiddenSecretCalls(since testbed.AuditMark) []testbed.AuditEvent {
	GinkgoHelper()
	events, err := bed.Audit().Events(testbed.AuditFilter{
		User: "system:serviceaccount:" + kickNamespace + ":" + release, From: since,
		Match: func(event testbed.AuditEvent) bool {
			return event.Code == http.StatusForbidden && event.Resource == "secrets" && event.Impersonator == ""
		},
	})
	Expect(err).NotTo(HaveOccurred())
	return events
}

var _ = Describe("KICK without Secrets", func() {
	const notFollowed = "KICK does not follow Secrets"

	It("restarts for ConfigMaps, verifies no Secret, and catches up when Secrets are followed again", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		password := secret(namespace, "db", "1")
		settings := configMap(namespace, "settings", "1")
		only := deployment(namespace, "only", envFromSecret("db"))
		both := deployment(namespace, "both", envFromSecret("db"), envFromConfigMap("settings"))
		both.Annotations = map[string]string{"meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": namespace}
		create(ctx, settings)
		adoptConsumers(ctx, asIs, password, only, both)
		pipeline := bindUserRole(ctx, namespace, "pipeline", "kick-restart")
		policy := selectAllPolicy(namespace)

		following := false
		DeferCleanup(func(ctx SpecContext) {
			if !following {
				configureKick(ctx, "followSecrets=true")
			}
		}, NodeTimeout(pollTimeout*2))
		configureKick(ctx, "followSecrets=false")
		since := bed.Audit().Mark()
		waitForPolicyCondition(ctx, policy, v1alpha1.ConditionSecretsFollowed, v1alpha1.ReasonSecretsNotFollowed, notFollowed)
		nextSecond()
		rewrite(ctx, password, "2")
		nextSecond()
		rewrite(ctx, settings, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, both)
		expectRestarts(ctx, 1, both)
		expectRestarts(ctx, 0, only)
		Expect(existingRequest(ctx, both).Status.Ready().Message).To(And(HavePrefix("apart from Secrets"), HaveSuffix("secret/db")))

		By("saying so in the plugin, also to a user who may not read KICK's Deployment")
		for _, user := range [][]string{nil, pipeline} {
			in := append([]string{"-n", namespace}, user...)
			Expect(waitFails(ctx, both, append([]string{"--strict", "--timeout", pollTimeout.String()}, user...)...)).To(
				ContainSubstring("cannot verify secret/db"))
			Expect(pluginFails(ctx, append([]string{"wait", "deployment/only", "--timeout", pollTimeout.String()}, in...)...)).To(
				And(ContainSubstring("cannot verify secret/db"), Not(ContainSubstring("have every change"))))
			Expect(pluginOutput(ctx, append([]string{"explain", "deployment/only"}, in...)...)).To(
				And(ContainSubstring("cannot be verified"), ContainSubstring("cannot verify secret/db")))
			out, notes, err := kick(ctx, append([]string{"status"}, in...)...)
			Expect(out+notes, err).To(ContainSubstring(notFollowed))
		}
		Expect(pluginOutput(ctx, "wait", "deployment/both", "-n", namespace, "--strict=false")).To(ContainSubstring("cannot verify secret/db"))
		scanned, _, _ := kick(ctx, "scan", "-n", namespace) // It fails, because it finds an old Pod.
		Expect(scanned).To(And(ContainSubstring("kubectl kick restart deployment/only"), ContainSubstring(notFollowed)))
		Expect(pluginOutput(ctx, "preview", "-f", manifest(selectAllPolicy(namespace)))).To(ContainSubstring("Warning: " + notFollowed))
		examined, _, _ := kick(ctx, "doctor") // Other specs leave problems behind.
		Expect(examined).To(And(ContainSubstring(notFollowed), Not(MatchRegexp(`lacks the permission to .* secrets`))))

		hook := notification(namespace, "db")
		create(ctx, hook)
		Expect(waitForNotificationReason(ctx, hook, v1alpha1.ReasonSecretNotPermitted).Message).To(ContainSubstring("followSecrets"))
		Expect(forbiddenSecretCalls(since)).To(BeEmpty())

		By("restarting only the workload that lacks the change made meanwhile")
		configureKick(ctx, "followSecrets=true")
		following = true
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, only)
		expectRestarts(ctx, 1, only, both)
		Eventually(func(g Gomega) {
			refresh(ctx, policy)
			g.Expect(meta.FindStatusCondition(policy.Status.Conditions, v1alpha1.ConditionSecretsFollowed)).To(BeNil())
		}).WithContext(ctx).Should(Succeed())
	}, NodeTimeout(pollTimeout*5))

	It("works in some namespaces only", longSpec, func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		DeferCleanup(func(ctx SpecContext) {
			configureKick(ctx, "followSecrets=true", "--set-json=watchNamespaces=[]") // With --reuse-values, null keeps the old list.
		}, NodeTimeout(pollTimeout*2))
		configureKick(ctx, "followSecrets=false,watchNamespaces={"+namespace+"}")
		since := bed.Audit().Mark()
		settings := configMap(namespace, "settings", "1")
		w := deployment(namespace, "web", envFromSecret("db"), envFromConfigMap("settings"))
		create(ctx, secret(namespace, "db", "1"))
		adoptConsumers(ctx, asIs, settings, w)
		Expect(existingRequest(ctx, w).Status.Ready().Reason).To(Equal(v1alpha1.ReasonSecretsNotFollowed))
		rewrite(ctx, settings, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
		out, last, _ := kick(ctx, "wait", "secret/db", "-n", namespace, "--timeout", pollTimeout.String())
		Expect(out + last).To(ContainSubstring(notFollowed))
		Expect(forbiddenSecretCalls(since)).To(BeEmpty())
	}, NodeTimeout(pollTimeout*4))
})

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

// refusalsOfKick lists the forbidden requests of the manager for Secrets since a mark. Dry runs by the doctor in its name do not count.
func refusalsOfKick(since testbed.AuditMark) []testbed.AuditEvent {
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
		password, settings := secret(namespace, "db", "1"), configMap(namespace, "settings", "1")
		only := deployment(namespace, "only", envFromSecret("db"))
		both := deployment(namespace, "both", envFromSecret("db"), envFromConfigMap("settings"))
		both.Annotations = map[string]string{"meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": namespace}
		create(ctx, settings)
		governed(ctx, asIs, password, only, both)
		pipeline, policy := member(ctx, namespace, "pipeline", "kick-restart"), everything(namespace)

		following := false
		DeferCleanup(func(ctx SpecContext) {
			if !following {
				configureKick(ctx, "followSecrets=true")
			}
		}, NodeTimeout(patience*2))
		configureKick(ctx, "followSecrets=false")
		since := bed.Audit().Mark()
		policySays(ctx, policy, v1alpha1.ConditionSecretsFollowed, v1alpha1.ReasonSecretsNotFollowed, notFollowed)
		nextSecond()
		rewrite(ctx, password, "2")
		nextSecond()
		rewrite(ctx, settings, "2")
		reached(ctx, v1alpha1.PhaseSucceeded, both)
		restarted(ctx, 1, both)
		restarted(ctx, 0, only)
		Expect(existingRequest(ctx, both).Status.Ready().Message).To(And(HavePrefix("apart from Secrets"), HaveSuffix("Secret/db")))

		By("saying so in the plugin, also to a user who may not read KICK's Deployment")
		for _, user := range [][]string{nil, pipeline} {
			in := append([]string{"-n", namespace}, user...)
			Expect(complains(ctx, both, append([]string{"--strict", "--timeout", patience.String()}, user...)...)).To(
				ContainSubstring("cannot verify Secret/db"))
			Expect(refuses(ctx, append([]string{"wait", "deployment/only", "--timeout", patience.String()}, in...)...)).To(
				And(ContainSubstring("cannot verify Secret/db"), Not(ContainSubstring("have every change"))))
			Expect(shows(ctx, append([]string{"explain", "deployment/only"}, in...)...)).To(
				And(ContainSubstring("cannot be verified"), ContainSubstring("cannot verify Secret/db")))
			out, remarks, err := kick(ctx, append([]string{"status"}, in...)...)
			Expect(out+remarks, err).To(ContainSubstring(notFollowed))
		}
		Expect(shows(ctx, "wait", "deployment/both", "-n", namespace)).To(ContainSubstring("cannot verify Secret/db")) // Its Pod is newer.
		scanned, _, _ := kick(ctx, "scan", "-n", namespace)                                                            // It fails, because it finds an old Pod.
		Expect(scanned).To(And(ContainSubstring("kubectl kick restart deployment/only"), ContainSubstring(notFollowed)))
		Expect(shows(ctx, "preview", "-f", manifest(everything(namespace)))).To(ContainSubstring("Warning: " + notFollowed))
		examined, _, _ := kick(ctx, "doctor") // Other specs leave problems behind.
		Expect(examined).To(And(ContainSubstring(notFollowed), Not(MatchRegexp(`lacks the permission to .* secrets`))))

		hook := notification(namespace, "db")
		create(ctx, hook)
		Expect(notifying(ctx, hook, v1alpha1.ReasonSecretNotPermitted).Message).To(ContainSubstring("followSecrets"))
		Expect(refusalsOfKick(since)).To(BeEmpty())

		By("restarting only the workload that lacks the change made meanwhile")
		configureKick(ctx, "followSecrets=true")
		following = true
		reached(ctx, v1alpha1.PhaseSucceeded, only)
		restarted(ctx, 1, only, both)
		Eventually(func(g Gomega) {
			refresh(ctx, policy)
			g.Expect(meta.FindStatusCondition(policy.Status.Conditions, v1alpha1.ConditionSecretsFollowed)).To(BeNil())
		}).WithContext(ctx).Should(Succeed())
	}, NodeTimeout(patience*5))

	It("works in some namespaces only", longStory, func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		DeferCleanup(func(ctx SpecContext) {
			configureKick(ctx, "followSecrets=true", "--set-json=watchNamespaces=[]") // With --reuse-values, null keeps the old list.
		}, NodeTimeout(patience*2))
		configureKick(ctx, "followSecrets=false,watchNamespaces={"+namespace+"}")
		since := bed.Audit().Mark()
		settings, w := configMap(namespace, "settings", "1"), deployment(namespace, "web", envFromSecret("db"), envFromConfigMap("settings"))
		create(ctx, secret(namespace, "db", "1"))
		governed(ctx, asIs, settings, w)
		Expect(existingRequest(ctx, w).Status.Ready().Reason).To(Equal(v1alpha1.ReasonSecretsNotFollowed))
		rewrite(ctx, settings, "2")
		reached(ctx, v1alpha1.PhaseSucceeded, w)
		restarted(ctx, 1, w)
		out, last, _ := kick(ctx, "wait", "secret/db", "-n", namespace, "--timeout", patience.String())
		Expect(out + last).To(ContainSubstring(notFollowed))
		Expect(refusalsOfKick(since)).To(BeEmpty())
	}, NodeTimeout(patience*4))
})

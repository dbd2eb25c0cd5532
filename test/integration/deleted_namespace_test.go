//go:build cluster

package integration

import (
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// itSurvivesADeletedNamespace declares a spec of "An installation".
func itSurvivesADeletedNamespace() {
	It("for some namespaces survives a deleted namespace, and doctor's advice works", func(ctx SpecContext) {
		home := newNamespace(ctx)
		deleted := newNamespace(ctx)
		other := newNamespace(ctx)
		install(ctx, home, chart, ownCertificate(ctx, home)+"\nreplicas: 1\nwatchNamespaces: ["+deleted+", "+other+"]\n")
		upgrade := []string{"upgrade", release, chart, "--namespace", home, "--reset-then-reuse-values", "--wait", "--timeout", "3m"}
		diagnosis := func() string {
			out, _, _ := kick(ctx, "doctor", "--kick-namespace", home, "--output", "json")
			return out
		}
		source := secret(other, "db", "1")
		w := deployment(other, "web", envFromSecret("db"))
		adoptConsumers(ctx, asIs, source, w)

		By("starting KICK again without the namespace")
		kubectl(ctx, "delete", "namespace", deleted)
		kubectl(ctx, "delete", "pods", "--all", "--namespace", home)
		Eventually(diagnosis).WithContext(ctx).WithPolling(3 * time.Second).Should(And(
			ContainSubstring("KICK cannot see changes in namespace "+deleted), ContainSubstring("1/1 replicas ready"),
			ContainSubstring("create the namespace, then run helm upgrade")))
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		Expect(k8s.Create(ctx, invalidPolicy(other))).To(MatchError(ContainSubstring("denied the request")))
		expectRestarts(ctx, 1, w)

		By("creating the namespace again")
		create(ctx, &corev1.Namespace{ObjectMeta: metadata("", deleted)})
		helm(ctx, upgrade...)
		barrier(ctx, deleted)

		By("removing the namespace from the list")
		kubectl(ctx, "delete", "namespace", deleted)
		remaining := "watchNamespaces={" + other + "}"
		Expect(diagnosis()).To(ContainSubstring("--reset-then-reuse-values --set-string '" + remaining + "'"))
		helm(ctx, append(upgrade, "--set-string", remaining)...)
		Eventually(diagnosis).WithContext(ctx).WithPolling(3 * time.Second).Should(And(
			ContainSubstring("KICK reports no work that keeps failing"), Not(ContainSubstring(deleted))))
	}, NodeTimeout(pollTimeout*6))
}

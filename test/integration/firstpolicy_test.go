//go:build cluster

package integration

import (
	"fmt"
	"path/filepath"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// waitForPolicyCondition waits for a condition of the policy's current generation.
func waitForPolicyCondition(ctx SpecContext, p *v1alpha1.KickPolicy, condition, reason, message string) {
	GinkgoHelper()
	Eventually(func(g Gomega) {
		refresh(ctx, p)
		g.Expect(p.Status.Conditions).To(ContainElement(And(HaveField("Type", condition), HaveField("Reason", reason),
			HaveField("Message", ContainSubstring(message)), HaveField("ObservedGeneration", p.Generation))))
	}).WithContext(ctx).Should(Succeed())
}

var _ = Describe("The first policy", func() {
	It("gets a warning that its selectors match nothing, when it is applied, in its status and from the doctor", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web", envFromSecret("db"))
		p := policyForLabel(namespace, "web")
		w.Labels = map[string]string{"team": "shop"}
		create(ctx, secret(namespace, "db", "1"), w)
		const hint = "it matches the Pod labels of deployment/web, but KICK checks only a workload's own metadata.labels; labels that exist there: team=shop"
		warned := &warnings{}
		config := bed.RESTConfig()
		config.WarningHandler = warned
		Eventually(func(g Gomega) {
			g.Expect(clientOf(config).Create(ctx, p.DeepCopy(), client.DryRunAll)).To(Succeed())
			g.Expect(warned.texts).To(ContainElement(HaveSuffix(hint)))
		}).WithContext(ctx).Should(Succeed())
		create(ctx, p)
		waitForPolicyCondition(ctx, p, v1alpha1.ConditionReady, v1alpha1.ReasonNothingSelected, hint)
		out, _, _ := kick(ctx, "doctor")
		Expect(out).To(MatchRegexp(`WARNING +Policies +KickPolicy %s/web, NothingSelected: .*\s+.*team=shop`, namespace))

		change(ctx, w, func(w *appsv1.Deployment) { w.Labels["app"] = "web" })
		waitForPolicyCondition(ctx, p, v1alpha1.ConditionReady, v1alpha1.ReasonSucceeded, "in effect")
		change(ctx, p, func(p *v1alpha1.KickPolicy) {
			p.Spec.Discovery.DependencySelector = &metav1.LabelSelector{MatchLabels: map[string]string{"teir": "db"}}
		})
		waitForPolicyCondition(ctx, p, v1alpha1.ConditionSelectorsMatch, v1alpha1.ReasonNothingSelected, "dependencySelector: teir=db selects none")
	}, NodeTimeout(pollTimeout*2))

	It("spares a workload the keys that it does not read, as preview says", func(ctx SpecContext) {
		reader := newReader(ctx)
		namespace := reader.Namespace
		source := secret(namespace, "db", "1")
		proxy := deployment(namespace, "proxy", envOfSecretKey("db"))
		web := deployment(namespace, "web", envFromSecret("db"))
		create(ctx, source, proxy, web, deployment(namespace, "static"))
		waitForRollouts(ctx, proxy, web)
		Expect(pluginOutput(ctx, "preview", "-f", manifest(selectAllPolicy(namespace)))).To(
			And(ContainSubstring("that they do not read: deployment/proxy\n"), MatchRegexp(`deployment/static +No sources`)))
		recommended := filepath.Join(reader.Folder, "docs", "examples", "policy.yaml")
		Expect(pluginOutput(ctx, "preview", "-f", recommended)).NotTo(ContainSubstring("granularity"))

		kubectl(ctx, "apply", "-f", recommended)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, proxy, web)
		nextSecond()
		change(ctx, source, func(s *corev1.Secret) { s.Data["settings"] = []byte("2") })
		pluginOutput(ctx, "wait", "deployment/web", "deployment/proxy", "-n", namespace)
		expectRestarts(ctx, 1, web)
		expectRestarts(ctx, 0, proxy)
	}, NodeTimeout(pollTimeout))

	It("ends the doubt of scan about sources without data", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		web := deployment(namespace, "web", configMapVolume("empty", ""), envFromSecret("empty"))
		create(ctx, &corev1.ConfigMap{ObjectMeta: metadata(namespace, "empty")}, &corev1.Secret{ObjectMeta: metadata(namespace, "empty")})
		nextSecond()
		create(ctx, web)
		waitForRollouts(ctx, web)
		scan := []string{"scan", "-n", namespace, "--exit-code"}
		Expect(startPlugin(ctx, scan...).exits(ctx, 1)).To(ContainSubstring("so does a policy"))
		create(ctx, selectAllPolicy(namespace))
		Eventually(func(g Gomega) {
			out, _, err := kick(ctx, scan...)
			g.Expect(err).NotTo(HaveOccurred(), out)
		}).WithContext(ctx).Should(Succeed())
	}, NodeTimeout(pollTimeout))

	It("is taken as people type it, with and without the webhook", onEveryVersion, func(ctx SpecContext) {
		p := selectAllPolicy(newNamespace(ctx))
		file := rawManifest(fmt.Sprintf(`apiVersion: kick.dev/v1alpha1
kind: KickPolicy
metadata: {name: %s, namespace: %s}
spec:
  discovery: {workloadSelector: {}}
  restart: {quietPeriod: 2h 30m, maxQuiet: 1d, minInterval: 5 minutes, rolloutDeadline: 9999999999999999999999w}
  schedule:
    windows:
    - {kind: Allow, cron: 0 2 * * 7, duration: 1d, timeZone: asia/tokyo}
    - {kind: Allow, cron: "@daily", duration: 2h 30m, timeZone: ASIA/TOKYO}
    - {kind: Deny, from: 2020-12-20, until: 2021-01-04}
`, p.Name, p.Namespace))
		kubectl(ctx, "apply", "--dry-run=server", "-f", file)
		unguarded(ctx, p.Namespace)
		kubectl(ctx, "apply", "-f", file)
		waitForPolicyCondition(ctx, p, v1alpha1.ConditionScheduleCurrent, v1alpha1.ReasonWindowOver, "from 2020-12-20 until the end of 2021-01-04")
		Expect(p.Status.NextOpenings).To(HaveEach(HaveField("From", HaveSuffix("T00:00:00+09:00"))))
		Expect(p.Spec.Restart.MaxQuiet).To(Equal(lasts(24 * time.Hour)))
		Expect(kubectl(ctx, "get", "-f", file, "-o", "jsonpath={.spec.restart.maxQuiet}")).To(Equal("1d"), "a GitOps tool would see drift")
	}, NodeTimeout(pollTimeout*2))

	It("blocks a restart during a freeze with dates, and points the freeze out once it is over", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		p := selectAllPolicy(namespace)
		freezeUntil := func(until string) {
			change(ctx, p, func(p *v1alpha1.KickPolicy) {
				p.Spec.Schedule = windows(v1alpha1.Window{Kind: v1alpha1.WindowDeny, From: "2020-12-20", Until: until})
			})
		}
		last := time.Now().UTC().AddDate(0, 0, 2)
		frozen := "frozen until the end of " + last.Format(time.DateOnly)
		freezeUntil(last.Format(time.DateOnly))
		waitForPolicyCondition(ctx, p, v1alpha1.ConditionReady, v1alpha1.ReasonSucceeded, frozen)
		rewrite(ctx, source, "2")
		Expect(blocked(ctx, v1alpha1.ReasonOutsideSchedule, w).Status.Gate).To(And(HaveField("Message", ContainSubstring(frozen)),
			HaveField("RequeueAt", last.AddDate(0, 0, 1).Format(time.DateOnly)+"T00:00:00Z")))

		freezeUntil(time.Now().UTC().Add(3 * time.Second).Format(time.DateTime))
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
		waitForPolicyCondition(ctx, p, v1alpha1.ConditionScheduleCurrent, v1alpha1.ReasonWindowOver, "has ended; you can remove it")
	}, NodeTimeout(pollTimeout*2))
})

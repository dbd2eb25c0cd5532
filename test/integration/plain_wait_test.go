//go:build cluster

package integration

import (
	"context"
	"fmt"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// setWindows edits the policy that selects all workloads of a namespace, and waits until KICK has seen that.
func setWindows(ctx context.Context, namespace string, windows ...v1alpha1.Window) {
	GinkgoHelper()
	policy := selectAllPolicy(namespace)
	change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Schedule.Windows = windows })
	Eventually(func() int64 {
		refresh(ctx, policy)
		return policy.Generation - policy.Status.ObservedGeneration
	}).WithContext(ctx).Should(BeZero())
}

var _ = Describe("A wait without flags", func() {
	It("lets the usual pipelines pass", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		db := secret(namespace, "db", "1")
		settings := configMap(namespace, "settings", "off")
		idle := secret(namespace, "idle", "1")
		nightly := secret(namespace, "nightly", "1")
		web := deployment(namespace, "web", envFromSecret("db"), envFromConfigMap("settings"))
		parked := deployment(namespace, "parked", envFromSecret("idle"))
		parked.Spec.Replicas = new(int32(0))
		job := &batchv1.CronJob{Namespace: namespace, Name: "nightly"}
		job.Spec.Schedule = "0 0 29 2 *"
		job.Spec.JobTemplate.Spec.Template = deployment(namespace, "nightly", envFromSecret("nightly")).Spec.Template
		job.Spec.JobTemplate.Spec.Template.Spec.RestartPolicy = corev1.RestartPolicyNever
		create(ctx, settings, idle, nightly, job)
		adoptConsumers(ctx, asIs, db, web, parked)
		passes := func(arguments ...string) {
			GinkgoHelper()
			pluginOutput(ctx, slices.Concat([]string{"wait", "-n", namespace, "--timeout", pollTimeout.String()}, arguments)...)
		}

		passes("deployment/web")
		for _, role := range []string{"edit", "kick-restart"} {
			user := bindUserRole(ctx, namespace, "with-"+role, role)
			rewrite(ctx, db, role)
			passes(append(user, "secret/db")...)
			passes(append(user, "deployment/web")...)
		}
		for _, value := range []string{"on", "off"} {
			rewrite(ctx, settings, value)
			passes("configmap/settings")
			passes("--all")
		}
		rewrite(ctx, idle, "2")
		passes("secret/idle")
		rewrite(ctx, nightly, newPassword)
		passes("secret/nightly", expecting(newPassword))
	}, NodeTimeout(pollTimeout*3))

	It("passes after helm upgrade, with and without a checksum", func(ctx SpecContext) {
		f := helmFixtureIn(ctx, "phase=,hooked=false,checksum=true")
		withChecksum := &appsv1.Deployment{ObjectMeta: metadata(f.namespace, "client")}
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, withChecksum)
		helmSucceeds(ctx, f.upgrade(ctx, "value=two"))
		waits := []pluginProcess{
			startPlugin(ctx, "wait", "secret/db", "-n", f.namespace), startPlugin(ctx, "wait", "--all", "-n", f.namespace),
		}
		finishRollouts(ctx, withChecksum)
		for _, wait := range waits {
			wait.exits(ctx, 0)
		}
		expectRestarts(ctx, 1, f.web)
		Expect(stampOf(ctx, withChecksum)).To(BeEmpty())
	}, NodeTimeout(pollTimeout*3))

	It("passes beside an unmanaged workload, and under adoption: Trust after a timely restart", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		db := secret(namespace, "db", "1")
		web := deployment(namespace, "web", envFromSecret("db"))
		web.Labels = map[string]string{"restart": "yes"}
		create(ctx, db, web, deployment(namespace, "unmanaged"))
		waitForRollouts(ctx, web)
		nextSecond()
		rewrite(ctx, db, "2")
		nextSecond()
		kubectl(ctx, "rollout", "restart", "deployment/web", "-n", namespace)
		waitForRollouts(ctx, web)
		create(ctx, policyWith(namespace, func(p *v1alpha1.KickPolicySpec) {
			p.Adoption = v1alpha1.AdoptionTrust
			p.Discovery.WorkloadSelector = metav1.LabelSelector{MatchLabels: web.Labels}
		}))
		out := pluginOutput(ctx, "wait", "--all", "-n", namespace, "--timeout", pollTimeout.String())
		Expect(out).To(ContainSubstring("deployment/unmanaged: skipped"))
		expectRestarts(ctx, 1, web)
	}, NodeTimeout(pollTimeout*2))

	It("fails for a synced Secret unless it sees the change on its way", func(ctx SpecContext) {
		namespace, source, web := adoptedWeb(ctx)
		change(ctx, source, func(s *corev1.Secret) { s.Labels = map[string]string{"reconcile.external-secrets.io/managed": "true"} })
		night, _ := nextNight()
		setWindows(ctx, namespace, night.Windows...)
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, web)
		early := startPlugin(ctx, "wait", "secret/db", "-n", namespace)
		early.prints(ctx, "may have an old value")
		setWindows(ctx, namespace)
		early.exits(ctx, 0)
		Expect(pluginFails(ctx, "wait", "secret/db", "-n", namespace)).To(And(ContainSubstring("--expect"), ContainSubstring("--changed-since")))
	}, NodeTimeout(pollTimeout*2))

	It("makes as many requests for many workloads as for some", func(ctx SpecContext) {
		const namespaces, each, most = 5, 3, 100
		var names []string
		for range namespaces {
			namespace := newNamespace(ctx)
			names = append(names, namespace)
			objects := []client.Object{secret(namespace, "db", "1")}
			for i := range each {
				objects = append(objects, deployment(namespace, fmt.Sprint("web-", i), envFromSecret("db")))
			}
			adopted(ctx, namespace, objects...)
		}
		for _, command := range []string{"wait --all", "explain --all", "status"} {
			user := "counted-" + strings.Fields(command)[0]
			mark := bed.Audit().Mark()
			pluginOutput(ctx, append(strings.Fields(command), "--namespaces", strings.Join(names, ","), "--as", user, "--as-group", "system:masters")...)
			Expect(bed.Audit().Count(testbed.AuditFilter{From: mark, User: user})).To(BeNumerically("~", most/2+1, most/2), command)
		}
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("Behind a closed window", func() {
	It("restart with a timeout does not return early", func(ctx SpecContext) {
		namespace, _, _ := adoptedWeb(ctx)
		night, _ := nextNight()
		setWindows(ctx, namespace, night.Windows...)
		Expect(pluginFails(ctx, "restart", "deployment/web", "-n", namespace, "--timeout", "2s")).To(ContainSubstring("timed out"))
	}, NodeTimeout(pollTimeout))

	It("explain shows every role the restart for a Secret that only a pattern names", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db-1", "1")
		web := deployment(namespace, "web")
		web.Annotations = map[string]string{"secret.reloader.stakater.com/reload": "db-.*"}
		adoptConsumers(ctx, func(p *v1alpha1.KickPolicySpec) { p.Discovery.Honor = append(p.Discovery.Honor, "Reloader") }, source, web)
		night, _ := nextNight()
		setWindows(ctx, namespace, night.Windows...)
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, web)
		for _, role := range []string{"kick-restart", "view"} {
			explain := append([]string{"explain", "deployment/web", "-n", namespace}, bindUserRole(ctx, namespace, "with-"+role, role)...)
			Expect(pluginOutput(ctx, explain...)).To(MatchRegexp(`State: .* wait`), role)
		}
	}, NodeTimeout(pollTimeout))
})

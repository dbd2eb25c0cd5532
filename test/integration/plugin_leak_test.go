//go:build cluster

package integration

import (
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

var _ = Describe("A credential that leaks", func() {
	It("is replaced during a freeze by one command, which every message names", func(ctx SpecContext) {
		var sources []*corev1.Secret
		var webs []client.Object
		var namespaces []string
		for range 3 {
			source, web := withCopy(ctx, duringFreeze)
			sources = append(sources, source)
			webs = append(webs, web)
			namespaces = append(namespaces, source.Namespace)
		}
		first := namespaces[0]
		list := "--namespaces=" + strings.Join(namespaces, ",")
		export := job(first, "export", envFromSecret("db"), podLabel(testbed.LabelNeverReady, "true"))
		unrelated := deployment(first, "unrelated", envFromSecret("other"))
		otherSource := secret(first, "other", "1")
		create(ctx, export, otherSource, unrelated)
		podsStarted(ctx, first, 3)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, unrelated)
		rewrite(ctx, otherSource, "2")
		for i, source := range sources {
			rewrite(ctx, source, "new")
			blocked(ctx, v1alpha1.ReasonOutsideSchedule, webs[i])
		}
		nextSecond()
		fresh := deployment(first, "fresh", envFromSecret("db"))
		create(ctx, fresh)
		waitForRollouts(ctx, fresh)

		By("naming the freeze and the command")
		command := ContainSubstring("kubectl kick restart secret/db -n " + first + " --override")
		both := And(command, ContainSubstring("KickPolicy everything is frozen"))
		forWeb := "kubectl kick restart deployment/web -n " + first + " --override"
		Expect(existingRequest(ctx, webs[0]).Status.Ready().Message).To(ContainSubstring(forWeb))
		Expect(pluginOutput(ctx, "explain", "deployment/web", "-n", first)).To(ContainSubstring(forWeb))
		Expect(pluginOutput(ctx, "explain", "secret/db", "-n", first)).To(both)
		Expect(pluginOutput(ctx, "scan", "-n", first, "-l", "app=web")).To(both)
		Expect(k8s.Patch(ctx, copyOf(webs[0]), restartPatch("now"))).To(MatchError(And(ContainSubstring(forWeb), ContainSubstring("KickPolicy everything is frozen"))))
		startPlugin(ctx, "wait", "deployment/web", "-n", first).prints(ctx, forWeb)
		startPlugin(ctx, "wait", "secret/db", list).prints(ctx, "kubectl kick restart secret/db --namespaces "+strings.Join(namespaces, ",")+" --override")

		By("changing nothing in a dry run")
		restart := []string{"restart", "secret/db", list, "--override"}
		Expect(pluginFails(ctx, append(restart, "--dry-run")...)).To(And(ContainSubstring("3 workloads would restart"), ContainSubstring("job/export")))
		Expect(existingRequest(ctx, webs[0]).Spec.Manual).To(BeNil())

		By("going on past what the user may not restart")
		bindUserRole(ctx, first, "oscar", "edit")
		bindUserRole(ctx, namespaces[1], "oscar", "cluster-admin")
		out := pluginFails(ctx, append(restart, "--as", "oscar", "--wait")...)
		GinkgoWriter.Println(out)
		_, left, _ := strings.Cut(out, "may keep the old value")
		Expect(left).To(And(ContainSubstring(first+": deployment/web: the restart was refused"), ContainSubstring("KICK does not restart Jobs"),
			ContainSubstring("Namespace "+namespaces[2]), Not(ContainSubstring(namespaces[1]))))
		expectRestarts(ctx, 1, webs[1])
		expectRestarts(ctx, 0, webs[0], webs[2])

		By("restarting nothing twice")
		Expect(k8s.Delete(ctx, &batchv1.Job{ObjectMeta: export.ObjectMeta}, client.PropagationPolicy(metav1.DeletePropagationBackground))).To(Succeed())
		podsStarted(ctx, first, 3)
		Expect(pluginOutput(ctx, restart...)).To(ContainSubstring("2 workloads will restart"))
		Expect(pluginOutput(ctx, append(restart, "--wait")...)).NotTo(ContainSubstring("restart requested"))
		pluginOutput(ctx, "wait", "secret/db", list, "--strict")
		Expect(pluginOutput(ctx, restart...)).To(ContainSubstring("nothing to restart"))
		expectRestarts(ctx, 1, webs...)
		expectRestarts(ctx, 0, fresh, unrelated)
	}, NodeTimeout(pollTimeout*3))

	It("keeps to the concurrency limit, and does not repeat a restart that is running or waiting", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "old")
		all := []client.Object{deployment(namespace, "a", envFromSecret("db"), unready), deployment(namespace, "b", envFromSecret("db"), unready)}
		adoptConsumers(ctx, func(p *v1alpha1.KickPolicySpec) {
			p.Schedule = closedNow()
			p.Restart.MaxConcurrent = new(int32(1))
		}, source, all...)
		nextSecond()
		rewrite(ctx, source, "new")
		restart := []string{"restart", "secret/db", "-n", namespace, "--override"}
		pluginOutput(ctx, restart...)
		reasons := func() []string {
			return []string{existingRequest(ctx, all[0]).Status.Ready().Reason, existingRequest(ctx, all[1]).Status.Ready().Reason}
		}
		Eventually(reasons).WithContext(ctx).Should(ConsistOf(v1alpha1.ReasonRollingOut, v1alpha1.ReasonConcurrencyLimit))
		specs := func() []v1alpha1.KickRequestSpec {
			return []v1alpha1.KickRequestSpec{existingRequest(ctx, all[0]).Spec, existingRequest(ctx, all[1]).Spec}
		}
		before := specs()
		Expect(strings.Count(pluginOutput(ctx, restart...), "already has its restart")).To(Equal(2))
		Expect(specs()).To(Equal(before))
	}, NodeTimeout(pollTimeout*2))

	It("is replaced under a suspension only by a user who may edit the suspending policy", func(ctx SpecContext) {
		namespace := labelStage(ctx, newNamespace(ctx), "leak")
		source := secret(namespace, "db", "old")
		otherSource := secret(namespace, "other", "1")
		web := deployment(namespace, "web", envFromSecret("db"))
		unrelated := deployment(namespace, "unrelated", envFromSecret("other"))
		create(ctx, otherSource)
		adoptConsumers(ctx, func(p *v1alpha1.KickPolicySpec) { p.Suspend = true }, source, web, unrelated)
		nextSecond()
		rewrite(ctx, source, "new")
		rewrite(ctx, otherSource, "2")
		const command = " --override --override-suspend"
		Expect(blocked(ctx, v1alpha1.ReasonPolicySuspended, web).Status.Ready().Message).To(HaveSuffix("deployment/web -n " + namespace + command))
		pipeline := bindUserRole(ctx, namespace, "ci", "kick-restart")
		kubectl(ctx, "create", "rolebinding", "ci-override", "-n", namespace, "--clusterrole", "kick-override", "--user", "ci")
		owner := bindUserRole(ctx, namespace, "olga", "cluster-admin")
		restart := []string{"restart", "secret/db", "-n", namespace, "--override"}
		Expect(pluginFails(ctx, slices.Concat(restart, pipeline)...)).To(ContainSubstring(command))
		restart = append(restart, "--override-suspend", "--wait")
		Expect(pluginFails(ctx, slices.Concat(restart, pipeline)...)).To(ContainSubstring("has no permission to edit KickPolicy/everything"))
		expectRestarts(ctx, 0, web)

		pluginOutput(ctx, slices.Concat(restart, owner)...)
		expectRestarts(ctx, 1, web)
		Expect(lastRestart(ctx, web).Manual).To(And(
			HaveField("RequestedBy", "olga"), HaveField("OverrideSuspend", ConsistOf("KickPolicy/everything"))))
		Expect(pluginOutput(ctx, "explain", "deployment/web", "-n", namespace)).To(ContainSubstring("despite the suspension of KickPolicy/everything"))

		By("keeping the suspension of the cluster against every permission within the namespace")
		suspension := applyClusterPolicy(ctx, clusterPolicy("leak", func(p *v1alpha1.ClusterKickPolicySpec) { p.Suspend = true }))
		nextSecond()
		rewrite(ctx, source, "newer")
		blocked(ctx, v1alpha1.ReasonPolicySuspended, web)
		Expect(pluginFails(ctx, slices.Concat(restart, owner)...)).To(ContainSubstring("has no permission to edit ClusterKickPolicy/" + suspension.Name))
		Expect(clientOf(bed.As("olga")).Patch(ctx, existingRequest(ctx, web), merging(`{"spec":{"manual":{"overrideSuspend":["KickPolicy/"]}}}`))).To(
			MatchError(ContainSubstring("write KickPolicy/NAME")))
		expectRestarts(ctx, 1, web)
		pluginOutput(ctx, restart...)
		expectRestarts(ctx, 2, web)
		blocked(ctx, v1alpha1.ReasonPolicySuspended, unrelated)
		expectRestarts(ctx, 0, unrelated)
	}, NodeTimeout(pollTimeout*3))
})

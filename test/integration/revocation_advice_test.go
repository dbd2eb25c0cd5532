//go:build cluster

package integration

import (
	"regexp"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var _ = Describe("The advice of a rotation", func() {
	It("names the readers that KICK will not restart, with commands that work", func(ctx SpecContext) {
		p := newPipeline(ctx)
		paused := deployment(p.namespace, "paused", envFromSecret("db"))
		source, _ := p.adopt(ctx, func(spec *v1alpha1.KickPolicySpec) {
			spec.Discovery.WorkloadSelector.MatchExpressions = []metav1.LabelSelectorRequirement{{Key: "app", Operator: "NotIn", Values: []string{"unmanaged"}}}
		}, paused)
		unmanaged := deployment(p.namespace, "unmanaged", envFromSecret("db"))
		create(ctx, unmanaged)
		waitForRollouts(ctx, unmanaged)
		kubectl(ctx, "rollout", "pause", "deployment/paused", "deployment/unmanaged", "-n", p.namespace)

		outputs := p.scan(ctx, withState).exit(ctx, 0)
		Expect(outputs).To(And(allMention("it is paused", "KICK does not manage it"), noneMention("deployment/web in"), noneMention("kickledgers")))
		rewrite(ctx, source, newPassword)
		waits := p.wait(ctx, withState)
		waits.print(ctx, "deployment/unmanaged")
		awaitReason(ctx, paused, v1alpha1.ReasonPaused)
		nextSecond()
		toExplain := regexp.MustCompile(`kubectl kick (explain deployment/paused -n \S+)`).FindStringSubmatch(outputs[1])
		Expect(toExplain).NotTo(BeEmpty(), "before the change, nobody can tell whether resuming will be safe")
		advised := outputs[1] + pluginOutput(ctx, append(strings.Fields(toExplain[1]), p.users[1].flags...)...)
		for _, command := range regexp.MustCompile(`kubectl (rollout \S+ \S+ -n \S+)`).FindAllStringSubmatch(advised, -1) {
			kubectl(ctx, append(strings.Fields(command[1]), p.users[1].flags...)...)
		}
		Expect(waits.exit(ctx, 0)).To(noneMention("kickledgers"))
	}, NodeTimeout(pollTimeout))

	It("leads on after the state file is lost", func(ctx SpecContext) {
		p := newPipeline(ctx)
		source, _ := p.adopt(ctx, asIs)
		rewrite(ctx, source, newPassword)
		outputs := append(p.scan(ctx, withState), p.wait(ctx, withState)...).exit(ctx, 1)
		Expect(outputs).To(allMention("without --state", "it may miss Pods"))
		command := regexp.MustCompile(`wait secret/NAME.*`).FindString(outputs[0])
		own := strings.NewReplacer("NAMESPACE", p.namespace, "NAME", "db", "KEY", "key", "NEW_FILE", valueFile(newPassword), "OLD_FILE", valueFile(oldPassword))
		p.start(ctx, strings.Fields(own.Replace(command))...).exit(ctx, 0)
	}, NodeTimeout(pollTimeout))

	It("says that a scan continues a rotation, whatever it finds", func(ctx SpecContext) {
		p, _ := rotatedPipeline(ctx)
		Expect(p.scan(ctx, withState).exit(ctx, 0)).To(allMention("continues the rotation that began at 2", "was not found"))
		Expect(p.withOldValue(newPassword).scan(ctx, withState).exit(ctx, 0)).To(allMention("continues the rotation that began at 2"))
	}, NodeTimeout(pollTimeout))

	It("lets some namespaces of the file choose the copies, and still searches all", func(ctx SpecContext) {
		p := newPipeline(ctx)
		billing := newPipeline(ctx).namespace
		source := secret(p.namespace, "db", oldPassword)
		copied := secret(billing, "shop-db", oldPassword)
		create(ctx, source, copied, secret(billing, "db", "unrelated"))
		p.start(ctx, "scan", "--namespaces", p.namespace+","+billing, searchingFor(oldPassword), withState).exit(ctx, 0)
		rewrite(ctx, source, newPassword)
		p.wait(ctx, withState).blockOn(ctx, "name the others with -n")
		waits := p.wait(ctx, withState, "-n", p.namespace)
		waits.print(ctx, "the search for the old value covers", "secret/shop-db")
		rewrite(ctx, copied, newPassword)
		waits.exit(ctx, 0)
	}, NodeTimeout(pollTimeout))

	It("leaves the Secret of a database operator alone until no Pod has the old value", func(ctx SpecContext) {
		p := newPipeline(ctx)
		source, web := p.adopt(ctx, asIs)
		oldUser := secret(p.namespace, "old-user", oldPassword)
		create(ctx, oldUser)
		Expect(p.scan(ctx, withState).exit(ctx, 0)).To(allMention("except in a Secret through which an operator"))
		change(ctx, web, func(d *appsv1.Deployment) { d.Spec.Paused = true })
		rewrite(ctx, source, newPassword)
		Expect(p.wait(ctx, withState).blockOn(ctx, "leave it until", "it is paused")).To(noneMention("replace the value"))
		change(ctx, web, func(d *appsv1.Deployment) { d.Spec.Paused = false })
		waits := p.wait(ctx, withState)
		waits.print(ctx, "you can now delete it")
		Expect(podsOf(ctx, web)).To(HaveEach(HaveField("Annotations", HaveKey(v1alpha1.RestartedAtAnnotation))))
		Expect(k8s.Delete(ctx, oldUser)).To(Succeed())
		waits.exit(ctx, 0)
	}, NodeTimeout(pollTimeout))

	It("asks for no edit that the API server refuses", func(ctx SpecContext) {
		p := newPipeline(ctx)
		source := secret(p.namespace, "db", oldPassword)
		source.Immutable = new(true)
		literal := func(t *corev1.PodTemplateSpec) { app(t).Args = []string{oldPassword} }
		create(ctx, source, deployment(p.namespace, "web", envFromSecret("db"), literal))
		Expect(p.wait(ctx).blockOn(ctx, "under a new name", "in the Pod template")).To(noneMention("replace the value there"))
	}, NodeTimeout(pollTimeout))

	DescribeTable("waits for a Pod that is still starting", func(ctx SpecContext, strategy appsv1.StatefulSetUpdateStrategyType) {
		source := secret(newNamespace(ctx), "db", "1")
		set := statefulSet(source.Namespace, "db", envFromSecret("db"), unready)
		set.Spec.UpdateStrategy.Type = strategy
		adoptConsumers(ctx, func(p *v1alpha1.KickPolicySpec) { p.Restart.QuietPeriod = lasts(2 * time.Second) }, source, set)
		rewrite(ctx, source, "2")
		if strategy == appsv1.OnDeleteStatefulSetStrategyType {
			expectRestarts(ctx, 1, set)
			deletePods(ctx, set)
		}
		waiting := startPlugin(ctx, "wait", "secret/db", "-n", set.Namespace)
		waiting.prints(ctx, "its restart is not complete")
		finishRollouts(ctx, set)
		waiting.exits(ctx, 0)
	},
		Entry(nil, appsv1.RollingUpdateStatefulSetStrategyType, NodeTimeout(pollTimeout)),
		Entry(nil, appsv1.OnDeleteStatefulSetStrategyType, NodeTimeout(pollTimeout)))
})

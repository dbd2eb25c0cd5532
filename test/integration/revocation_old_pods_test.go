//go:build cluster

package integration

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

var _ = Describe("A revocation while a Pod has the old value", func() {
	It("is blocked on a retry too, after the key that a Job has read is removed", coreSpec, func(ctx SpecContext) {
		p := newPipeline(ctx)
		legacy := secret(p.namespace, "legacy", "db")
		legacy.Data["uri"] = uriWith(oldPassword)
		create(ctx, legacy)
		source, web := p.adopt(ctx, asIs)
		export := job(p.namespace, "export", envFromSecret("legacy"), unready)
		create(ctx, export)
		podsStarted(ctx, p.namespace, 2)

		p.scan(ctx, withState).exit(ctx, 0)
		rewrite(ctx, source, newPassword)
		expectRestarts(ctx, 1, web)
		p.wait(ctx, withState).blockOn(ctx, "secret/legacy", "job/export")

		setKey(ctx, legacy, "uri", nil)
		p.scan(ctx, withState).exit(ctx, 0)
		p.wait(ctx, withState).blockOn(ctx, "job/export")

		Expect(k8s.Delete(ctx, export, client.PropagationPolicy(metav1.DeletePropagationBackground))).To(Succeed())
		p.wait(ctx, withState).exit(ctx, 0)
	}, NodeTimeout(pollTimeout*2))

	It("is blocked until the rollout to a Secret with a new name has replaced that Pod", func(ctx SpecContext) {
		p := newPipeline(ctx)
		source, web := p.adopt(ctx, asIs)
		create(ctx, secret(p.namespace, "db-2", newPassword))
		nextSecond()
		change(ctx, web, func(d *appsv1.Deployment) {
			d.Spec.Template = template("web", []templateOption{envFromSecret("db-2"), podLabel(testbed.LabelFails, "true")})
		})
		podsStarted(ctx, p.namespace, 2)
		wait := []string{"wait", "secret/db-2", "-n", p.namespace, expecting(newPassword)}
		p.start(ctx, wait...).blockOn(ctx, "deployment/web")

		By("not advising to restore the pruned Secret")
		Expect(k8s.Delete(ctx, source)).To(Succeed())
		Expect(p.start(ctx, "scan", "-n", p.namespace).exit(ctx, 0)).To(And(allMention("deployment/web"), noneMention("restore")))

		change(ctx, web, func(d *appsv1.Deployment) { delete(d.Spec.Template.Labels, testbed.LabelFails) })
		p.start(ctx, wait...).exit(ctx, 0)
	}, NodeTimeout(pollTimeout*2))

	It("is blocked although a writer has set the timestamp of the Secret back", func(ctx SpecContext) {
		p := newPipeline(ctx)
		// Each writer has a Secret of its name. Only a scan before the change exposes the unknown writer of db.
		known := []string{"flux-operator", "timoni", "pulumi-kubernetes-1a2b3c4d"}
		writers := slices.Concat(known, []string{"db"})
		apply := func(writer, password string) {
			manifest := corev1ac.Secret(writer, p.namespace).WithData(map[string][]byte{"key": []byte(password)})
			Expect(k8s.Apply(ctx, manifest, client.FieldOwner(writer), client.ForceOwnership)).To(Succeed())
		}
		for _, writer := range writers {
			apply(writer, oldPassword)
		}
		nextSecond()
		p.scan(ctx, withState).exit(ctx, 0)
		for _, writer := range writers {
			create(ctx, deployment(p.namespace, writer, envFromSecret(writer)))
		}
		podsStarted(ctx, p.namespace, len(writers))
		for _, writer := range writers {
			source := secret(p.namespace, writer, "")
			refresh(ctx, source)
			applied := slices.Clone(source.ManagedFields)
			rewrite(ctx, source, newPassword)
			change(ctx, source, func(s *corev1.Secret) { s.ManagedFields = applied })
			apply(writer, newPassword)
		}

		for _, writer := range known {
			p.start(ctx, "wait", "secret/"+writer, "-n", p.namespace, expecting(newPassword)).blockOn(ctx, "deployment/"+writer)
		}
		p.wait(ctx, withState).blockOn(ctx, "deployment/db")
	}, NodeTimeout(pollTimeout*2))

	It("fails if a restore of etcd brings the old Secret back during the wait", func(ctx SpecContext) {
		p := newPipeline(ctx)
		source, web := p.adopt(ctx, asIs)
		rewrite(ctx, source, "in the backup")
		expectRestarts(ctx, 1, web)
		change(ctx, selectAllPolicy(p.namespace), func(policy *v1alpha1.KickPolicy) { duringFreeze(&policy.Spec) })
		proxy := startRecordingProxy()
		wait := []string{"wait", "secret/db", "-n", p.namespace, "--strict", "--server", proxy.url}
		p.start(ctx, wait...).exit(ctx, 0)
		backup := proxy.responses()

		nextSecond()
		rewrite(ctx, source, newPassword)
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, web)
		waits := p.start(ctx, wait...)
		waits.print(ctx, "deployment/web")
		proxy.replay(backup)
		Expect(waits.exit(ctx, 1)).To(allMention("secret/db", "do not revoke"))
	}, NodeTimeout(pollTimeout*2))
})

//go:build cluster

package integration

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/argo"
)

var _ = Describe("kubectl kick migrate", func() {
	It("prints valid policies that restart the same workloads as Reloader", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		free := deployment(namespace, "free", envFromSecret("db"))
		w.Annotations = map[string]string{"secret.reloader.stakater.com/reload": "d.* , licence"}
		create(ctx, source, w, free)
		waitForRollouts(ctx, w, free)
		out, stderr, err := kick(ctx, append([]string{"migrate", "-n", namespace}, bindUserRole(ctx, namespace, "victor", "view")...)...)
		Expect(err).NotTo(HaveOccurred(), stderr)
		Expect(out).To(And(ContainSubstring("deployment/web"), ContainSubstring("annotations name Secrets")))
		Expect(stderr).To(And(ContainSubstring("Not seen: the flags of Reloader"),
			ContainSubstring("Not seen: annotations of Secrets")))
		kubectl(ctx, "apply", "-f", rawManifest(out))
		plan := &v1alpha1.KickPolicy{Namespace: namespace, Name: "reload"}
		settled(ctx, plan, 1, 1)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
		expectRestarts(ctx, 0, free)
	}, NodeTimeout(pollTimeout*2))

	It("follows Reloader's flags, and names the Rollout that KICK does not restart", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		all := deployment(namespace, "all", envFromSecret("db"))
		out := deployment(namespace, "out", envFromSecret("db"))
		out.Annotations = map[string]string{"example.com/auto": "false"}
		info := &corev1.ConfigMap{
			Namespace: namespace, Name: "reloader-meta-info",
			Data: map[string]string{
				"reloaderOptions": `{"autoReloadAll": true, "isArgoRollouts": true, "reloaderAutoAnnotation": "example.com/auto"}`,
			},
		}
		installGitOps(ctx, "rollouts")
		DeferCleanup(func(ctx SpecContext) {
			Expect(k8s.Delete(ctx, info)).To(Succeed())
			removeGitOps(ctx, "rollouts")
		}, NodeTimeout(pollTimeout))
		rollout := newObject(schema.GroupVersionKind{Group: "argoproj.io", Version: "v1alpha1", Kind: "Rollout"}, namespace, "front",
			object{
				"spec": object{"template": object{"spec": object{"containers": []any{object{
					"name": "app", "image": "front", "envFrom": []any{object{"secretRef": object{"name": "db"}}},
				}}}}},
			})
		create(ctx, secret(namespace, "db", "1"), info, all, out, rollout)
		printed := pluginOutput(ctx, "migrate", "-n", namespace)
		Expect(printed).To(And(ContainSubstring("is uninstalled"), ContainSubstring("rollout/front: these policies do not restart Argo")))
		kubectl(ctx, "apply", "-f", rawManifest(printed))
		settled(ctx, &v1alpha1.KickPolicy{Namespace: namespace, Name: "reload"}, 1, 1)
		Expect(pluginOutput(ctx, "migrate", "-n", namespace)).To(Equal(printed), "what is applied already keeps its name")
	}, NodeTimeout(pollTimeout*2))
})

// itTakesOverFromReloader runs among the specs that have the CRD of Rollouts.
func itTakesOverFromReloader() {
	It("with one Pod restarts under the policy of migrate --honor, as does every workload that has not opted out", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		template := deployment(namespace, "web", envFromSecret("db"))
		shared := secret(namespace, "shared", "1")
		plain := deployment(namespace, "plain", envFromSecret("shared"))
		out := withAnnotations(deployment(namespace, "out", envFromSecret("shared")), "example.com/auto", "false")
		waveWorkload := withAnnotations(deployment(namespace, "waved"), "wave.pusher.com/update-on-config-change", "true")
		reloader := withAnnotations(deployment(namespace, "reloader"), "example.com/auto", "false")
		container := &reloader.Spec.Template.Spec.Containers[0]
		container.Image = "ghcr.io/stakater/reloader:v2.0.0"
		container.Args = []string{"--is-Argo-Rollouts=true", "--auto-annotation=example.com/auto", "--resources-to-ignore=configmaps"}
		container.Env = []corev1.EnvVar{{Name: "AUTO_RELOAD_ALL", Value: "true"}, {Name: "ALERT_ON_RELOAD", Value: "true"}}
		create(ctx, source, shared, plain, out, waveWorkload, reloader)
		DeferCleanup(func(ctx SpecContext) { Expect(k8s.Delete(ctx, reloader)).To(Succeed()) }, NodeTimeout(pollTimeout))
		waitForRollouts(ctx, plain, out)
		r := newFakeArgoRollout(ctx, argo.Like(template, 1), template)

		whole := pluginOutput(ctx, "migrate", "--honor")
		Expect(kubectl(ctx, "apply", "--dry-run=server", "-f", rawManifest(whole))).To(ContainSubstring("clusterkickpolicy.kick.dev/reload-2"))
		printed := pluginOutput(ctx, "migrate", "--honor", "-n", namespace)
		Expect(printed).To(And(ContainSubstring("rollout/web: each restart causes downtime"), ContainSubstring("kind: KickNotification")))
		kubectl(ctx, "apply", "-f", rawManifest(printed))
		settled(ctx, &v1alpha1.KickPolicy{ObjectMeta: metadata(namespace, "reload")}, 3, 2)
		Expect(pluginOutput(ctx, "migrate", "--honor", "-n", namespace)).To(Equal(printed), "what is applied already keeps its name")
		barrier(ctx, namespace)
		nextSecond()
		rewrite(ctx, source, "2")
		r.restartsOnce(ctx)
		rewrite(ctx, shared, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, plain)
		expectRestarts(ctx, 1, plain)
		expectRestarts(ctx, 0, out)
	}, NodeTimeout(pollTimeout*3))
}

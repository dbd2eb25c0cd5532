//go:build cluster

package integration

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var _ = Describe("kubectl kick migrate", func() {
	It("prints valid policies that restart the same workloads as Reloader", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source, w, free := secret(namespace, "db", "1"), deployment(namespace, "web", envFromSecret("db")),
			deployment(namespace, "free", envFromSecret("db"))
		w.Annotations = map[string]string{"secret.reloader.stakater.com/reload": "d.* , licence"}
		create(ctx, source, w, free)
		rolledOut(ctx, w, free)
		out, complaints, err := kick(ctx, append([]string{"migrate", "-n", namespace}, member(ctx, namespace, "victor", "view")...)...)
		Expect(err).NotTo(HaveOccurred(), complaints)
		Expect(out).To(And(ContainSubstring("deployment/web"), ContainSubstring("the Secret licence is named")))
		Expect(complaints).To(And(ContainSubstring("Not seen: the flags of Reloader"),
			ContainSubstring("Not seen: annotations of Secrets")))
		kubectl(ctx, "apply", "-f", rawManifest(out))
		plan := &v1alpha1.KickPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "reload"}}
		settled(ctx, plan, 1, 1)
		rewrite(ctx, source, "2")
		reached(ctx, v1alpha1.PhaseSucceeded, w)
		restarted(ctx, 1, w)
		restarted(ctx, 0, free)
	}, NodeTimeout(patience*2))

	It("follows Reloader's flags, and names the Rollout that KICK does not restart", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		all, out := deployment(namespace, "all", envFromSecret("db")), deployment(namespace, "out", envFromSecret("db"))
		out.Annotations = map[string]string{"example.com/auto": "false"}
		info := &corev1.ConfigMap{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "reloader-meta-info"},
			Data: map[string]string{
				"reloaderOptions": `{"autoReloadAll": true, "isArgoRollouts": true, "reloaderAutoAnnotation": "example.com/auto"}`,
			},
		}
		installGitOps(ctx, "rollouts")
		DeferCleanup(func(ctx SpecContext) {
			Expect(k8s.Delete(ctx, info)).To(Succeed())
			removeGitOps(ctx, "rollouts")
		}, NodeTimeout(patience))
		rollout := newObject(schema.GroupVersionKind{Group: "argoproj.io", Version: "v1alpha1", Kind: "Rollout"}, namespace, "front",
			object{
				"spec": object{"template": object{"spec": object{"containers": []any{object{
					"name": "app", "image": "front", "envFrom": []any{object{"secretRef": object{"name": "db"}}},
				}}}}},
			})
		create(ctx, secret(namespace, "db", "1"), info, all, out, rollout)
		printed := shows(ctx, "migrate", "-n", namespace)
		Expect(printed).To(And(ContainSubstring("--auto-reload-all"), ContainSubstring("rollout/front: a policy restarts a Rollout only")))
		kubectl(ctx, "apply", "-f", rawManifest(printed))
		settled(ctx, &v1alpha1.KickPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "reload"}}, 1, 1)
		Expect(shows(ctx, "migrate", "-n", namespace)).To(Equal(printed), "what is applied already keeps its name")
	}, NodeTimeout(patience*2))
})

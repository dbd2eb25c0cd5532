//go:build cluster

package integration

import (
	"context"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

const (
	reloaderAuto    = "reloader.stakater.com/auto"
	reloaderSecrets = "secret.reloader.stakater.com/reload"
)

// withAnnotations gives an object pairs of keys and values.
func withAnnotations[T client.Object](object T, pairs ...string) T {
	annotations := map[string]string{}
	for i := 0; i < len(pairs); i += 2 {
		annotations[pairs[i]] = pairs[i+1]
	}
	object.SetAnnotations(annotations)
	return object
}

func annotateManually(ctx context.Context, object client.Object, resource, annotation string) {
	GinkgoHelper()
	kubectl(ctx, "annotate", "--overwrite", "-n", object.GetNamespace(), resource+"/"+object.GetName(), annotation)
}

// compatPolicy goes by the annotations of both tools. It leaves the workloads of a barrier to their own policies.
func compatPolicy(namespace string) *v1alpha1.KickPolicy {
	p := selectAllPolicy(namespace)
	p.Spec.Discovery.Honor = []v1alpha1.Tool{v1alpha1.Reloader, v1alpha1.Wave}
	p.Spec.Adoption = v1alpha1.AdoptionTrust
	p.Spec.Discovery.WorkloadSelector.MatchExpressions = []metav1.LabelSelectorRequirement{
		{Key: "annotated", Operator: metav1.LabelSelectorOpExists},
	}
	return p
}

var _ = Describe("Sources that annotations name", func() {
	It("restart a workload that declares them once for a change, and never close its gate", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		licence := secret(namespace, "licence", "1")
		flags := configMap(namespace, "flags", "1")
		db := secret(namespace, "db", "1")
		w := statefulSet(namespace, "web", envFromSecret("db")) // Its annotations do not raise its generation.
		w.Spec.Template.Annotations = map[string]string{sourceref.ExtraSources: "licence"}
		adopted(ctx, namespace, licence, flags, db, w)
		warned := func() []string { return eventsOn(ctx, namespace, "AnnotationIgnored") }
		Eventually(warned).WithContext(ctx).Should(ConsistOf(ContainSubstring(`on the Pod template: "licence" has no kind`)))

		By("declaring sources that are older than the Pods, and one that is missing")
		annotateManually(ctx, w, "statefulset", sourceref.ExtraSources+"=Secret/licence,\n cm/flags, secret/absent, oops,")
		Eventually(warned).WithContext(ctx).Should(ContainElement(ContainSubstring("write secret/oops or configmap/oops")))
		Eventually(func() string { return pluginOutput(ctx, "explain", kubectlName(w), "-n", namespace) }).WithContext(ctx).Should(And(
			MatchRegexp(`secret/licence .* yes +every container \(annotation\)`), ContainSubstring("write secret/oops")))
		barrier(ctx, namespace)
		expectRestarts(ctx, 0, w)

		By("changing one")
		rewrite(ctx, licence, "2")
		expectRestarts(ctx, 1, w)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		Expect(causesOf(existingRequest(ctx, w))).To(ContainSubstring("licence"))

		By("deleting it")
		Expect(k8s.Delete(ctx, licence)).To(Succeed())
		rewrite(ctx, db, "2")
		expectRestarts(ctx, 2, w)
		Expect(warned()).To(HaveLen(2), "each warning is given once")
	}, NodeTimeout(pollTimeout*4))

	It("restart a workload whose Pod was scheduled in the second of their creation", func(ctx SpecContext) {
		namespace, _, _ := adoptedWeb(ctx)
		declaring := withAnnotations(deployment(namespace, "declaring"), sourceref.ExtraSources, "secret/licence")
		requiring := deployment(namespace, "requiring", envFromSecret("licence"))
		nextSecond()
		create(ctx, declaring, requiring)
		Eventually(func() []corev1.Pod { return podsOf(ctx, declaring) }).WithContext(ctx).WithPolling(20 * time.Millisecond).Should(
			ContainElement(HaveField("Spec.NodeName", Not(BeEmpty()))))
		create(ctx, secret(namespace, "licence", "1"))
		expectRestarts(ctx, 1, declaring)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, requiring)
		expectRestarts(ctx, 0, requiring)
	}, NodeTimeout(pollTimeout*2))

	It("include one that only the Pods name, once it is declared", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		mesh := configMap(namespace, "mesh", "1")
		w := statefulSet(namespace, "web", configMapVolume("mesh", ""))
		w.Spec.UpdateStrategy.Type = appsv1.OnDeleteStatefulSetStrategyType
		create(ctx, mesh, w)
		Eventually(func() []corev1.Pod { return podsOf(ctx, w) }).WithContext(ctx).ShouldNot(BeEmpty())
		plain := deployment(namespace, "plain")
		adopted(ctx, namespace, plain)

		By("leaving the volume in the Pod alone, as an injector does")
		change(ctx, w, func(s *appsv1.StatefulSet) {
			s.Spec.Template.Spec.Volumes = nil
			app(&s.Spec.Template).VolumeMounts = nil
		})
		Expect(pluginOutput(ctx, "explain", kubectlName(w), "-n", namespace)).To(And(
			MatchRegexp(`configmap/mesh .* no .*kick.dev/extra-sources: configmap/mesh`),
			Not(ContainSubstring("kube-root-ca.crt"))))
		nextSecond() // Without an open request, a Pod counts as up to date with a change from the second in which it was scheduled.
		rewrite(ctx, mesh, "2")
		barrier(ctx, namespace)
		refresh(ctx, w)
		Expect(templateOf(w).Annotations).NotTo(HaveKey(v1alpha1.RestartedAtAnnotation))

		By("declaring it after the change")
		annotateManually(ctx, w, "statefulset", sourceref.ExtraSources+"=configmap/mesh")
		Eventually(func() map[string]string { refresh(ctx, w); return templateOf(w).Annotations }).WithContext(ctx).Should(
			HaveKey(v1alpha1.RestartedAtAnnotation))
		annotateManually(ctx, plain, "deployment", sourceref.ExtraSources+"=configmap/mesh")
		expectRestarts(ctx, 1, plain)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, plain)
	}, NodeTimeout(pollTimeout*4))

	It("count exactly as Reloader and Wave take them, under a policy that honours those", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		db := secret(namespace, "db", "1")
		far := secret(namespace, "tls-a", "1")
		marked := secret(namespace, "marked", "1")
		ignored := withAnnotations(secret(namespace, "ignored", "1"), "reloader.stakater.com/ignore", "true")
		reads := func(name, source string, pairs ...string) *appsv1.Deployment {
			return withAnnotations(deployment(namespace, name, envFromSecret(source)), pairs...)
		}
		auto := reads("auto", "db", reloaderAuto, "true")
		onPods := reads("on-pods", "db")
		onPods.Spec.Template.Annotations = map[string]string{"secret.reloader.stakater.com/auto": "true"}
		pattern := reads("pattern", "db", reloaderSecrets, "tls-.*")
		search := reads("search", "marked", "reloader.stakater.com/search", "true")
		wave := reads("wave", "marked", "wave.pusher.com/update-on-config-change", "true", "wave.pusher.com/extra-secrets", "ignored,other/db")
		free := reads("free", "db")
		ignoring := reads("deaf", "ignored", reloaderAuto, "true")
		excluding := reads("excluding", "db", reloaderAuto, "true", "secrets.exclude.reloader.stakater.com/reload", "db")
		all := []client.Object{auto, onPods, pattern, search, wave, free, ignoring, excluding}
		for _, w := range all {
			w.GetLabels()["annotated"] = "maybe"
		}
		create(ctx, db, far, marked, ignored)
		create(ctx, all...)
		waitForRollouts(ctx, all...)
		p := compatPolicy(namespace)
		create(ctx, p)
		settled(ctx, p, 7, 4)
		Eventually(func() []string { return eventsOn(ctx, namespace, "AnnotationIgnored") }).WithContext(ctx).Should(
			ConsistOf(ContainSubstring(`KICK ignores "other/db"`)))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, auto, onPods, pattern, wave)

		By("changing sources")
		rewrite(ctx, db, "2")
		rewrite(ctx, ignored, "2")
		expectRestarts(ctx, 1, auto, onPods, wave)
		barrier(ctx, namespace)
		expectRestarts(ctx, 0, pattern, search, free, ignoring, excluding)
		Expect(pluginOutput(ctx, "explain", "deployment/pattern", "-n", namespace)).To(And(
			MatchRegexp(`secret/db .* no .*do not ask for it`), MatchRegexp(`secret/tls-a .* yes `)))
		Expect(pluginOutput(ctx, "explain", "deployment/deaf", "-n", namespace)).To(MatchRegexp(`secret/ignored .* no .*excludes or ignores`))
		Expect(pluginOutput(ctx, "explain", "deployment/free", "-n", namespace)).To(ContainSubstring("no annotation enables this workload"))

		By("changing a source that only a pattern names, and creating another")
		rewrite(ctx, far, "2")
		expectRestarts(ctx, 1, pattern)
		create(ctx, secret(namespace, "tls-b", "1"))
		expectRestarts(ctx, 2, pattern)

		By("marking a source that has changed")
		rewrite(ctx, marked, "2")
		expectRestarts(ctx, 2, wave)
		expectRestarts(ctx, 0, search)
		annotateManually(ctx, marked, "secret", "reloader.stakater.com/match=true")
		expectRestarts(ctx, 1, search)

		By("refusing manual restarts only where the annotations opt in")
		applyGuardPolicy(ctx, auto)
		Expect(k8s.Patch(ctx, copyOf(free), restartPatch("by hand"), client.DryRunAll)).To(Succeed())
		_, err := bed.Kubectl(ctx, "patch", "deployment/auto", "-n", namespace, "--type=merge", "-p",
			`{"metadata": {"annotations": {"`+reloaderAuto+`": null}},
			"spec": {"template": {"metadata": {"annotations": {"`+v1alpha1.RestartedAtAnnotation+`": "by hand"}}}}}`)
		Expect(err).To(HaveOccurred(), "removing the annotation in the same write")
		refresh(ctx, auto)
		Expect(auto.Annotations).To(HaveKey(reloaderAuto))
	}, NodeTimeout(pollTimeout*5))

	It("count on the Pod template too, for a policy of one kind of source", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		flags := configMap(namespace, "flags", "1")
		db := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		w.Spec.Template.Annotations = map[string]string{sourceref.ExtraSources: "configmap/flags"}
		create(ctx, flags, db, w)
		waitForRollouts(ctx, w)
		p := selectAllPolicy(namespace)
		p.Spec.Discovery.SourceKinds = []v1alpha1.SourceKind{v1alpha1.ConfigMap}
		p.Spec.Adoption = v1alpha1.AdoptionTrust
		create(ctx, p)
		settled(ctx, p, 1, 1)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		Expect(pluginOutput(ctx, "explain", "deployment/web", "-n", namespace)).To(MatchRegexp(`secret/db .* no .*sourceKinds`))
		rewrite(ctx, db, "2")
		rewrite(ctx, flags, "2")
		expectRestarts(ctx, 1, w)
		Expect(causesOf(existingRequest(ctx, w))).To(And(ContainSubstring("flags"), Not(ContainSubstring("db"))))
	}, NodeTimeout(pollTimeout*2))

	It("count under the names and the autoReloadAll of a policy that arrives later", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		db := secret(namespace, "db", "1")
		far := secret(namespace, "tls-a", "1")
		hidden := withAnnotations(secret(namespace, "hidden", "1"), "example.com/ignore", "true")
		plain := deployment(namespace, "plain", envFromSecret("db"), envFromSecret("hidden"))
		out := deployment(namespace, "out", envFromSecret("db"))
		listing := deployment(namespace, "listing")
		out.Spec.Template.Annotations = map[string]string{"example.com/auto": "false"}
		listing.Spec.Template.Annotations = map[string]string{"example.com/secrets": "tls-.*"}
		all := []client.Object{plain, out, listing}
		for _, w := range all {
			w.GetLabels()["annotated"] = "maybe"
		}
		create(ctx, db, far, hidden, plain, out, listing)
		waitForRollouts(ctx, all...)
		p := compatPolicy(namespace)
		names := map[string]v1alpha1.AnnotationName{
			reloaderAuto: "example.com/auto", reloaderSecrets: "example.com/secrets", "ignore": "example.com/ignore",
		}
		p.Spec.Discovery.Reloader = &v1alpha1.ReloaderSettings{AutoReloadAll: true, Annotations: names}
		Expect(k8s.Create(ctx, p)).To(MatchError(ContainSubstring("did you mean reloader.stakater.com/ignore?")))
		names["reloader.stakater.com/ignore"] = names["ignore"]
		delete(names, "ignore")
		create(ctx, p)
		settled(ctx, p, 2, 2)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, plain, listing)
		Expect(pluginOutput(ctx, "explain", "deployment/plain", "-n", namespace)).To(MatchRegexp(`secret/hidden .* no .*excludes or ignores`))

		rewrite(ctx, db, "2")
		rewrite(ctx, far, "2")
		expectRestarts(ctx, 1, plain, listing)
		expectRestarts(ctx, 0, out)
		applyGuardPolicy(ctx, plain)
		Expect(k8s.Patch(ctx, copyOf(out), restartPatch("by hand"), client.DryRunAll)).To(Succeed())
	}, NodeTimeout(pollTimeout*3))

	It("are taken over by the one policy that migrate prints", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		licence := secret(namespace, "licence", "1")
		w := withAnnotations(deployment(namespace, "web"), reloaderSecrets, "licence")
		create(ctx, licence, w)
		waitForRollouts(ctx, w)
		whole := pluginOutput(ctx, "migrate", "--honor")
		Expect(kubectl(ctx, "apply", "--dry-run=server", "-f", rawManifest(whole))).To(ContainSubstring("clusterkickpolicy.kick.dev/reload"))
		printed := pluginOutput(ctx, "migrate", "--honor", "-n", namespace)
		Expect(pluginOutput(ctx, "preview", "-f", rawManifest(printed))).To(MatchRegexp(`deployment/web .*secret/licence`))
		kubectl(ctx, "apply", "-f", rawManifest(printed))
		settled(ctx, &v1alpha1.KickPolicy{ObjectMeta: metadata(namespace, "reload")}, 1, 1)
		Expect(pluginOutput(ctx, "migrate", "--honor", "-n", namespace)).To(ContainSubstring("name: reload\n"), "what is applied keeps its name")
		rolloutRestart(ctx, w)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("A source that the owner of a workload generates", func() {
	It("counts unless the policy ignores such sources", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		operated := configMap(namespace, "operated", "the resource of an operator")
		create(ctx, operated)
		owner := metav1.OwnerReference{APIVersion: "v1", Kind: "ConfigMap", Name: operated.Name, UID: operated.UID}
		generated := secret(namespace, "generated", "1")
		own := secret(namespace, "own", "1")
		w := deployment(namespace, "web", envFromSecret("generated"), envFromSecret("own"))
		w.OwnerReferences = []metav1.OwnerReference{owner}
		owner.Controller = new(true)
		generated.OwnerReferences = []metav1.OwnerReference{owner}
		create(ctx, generated, own, w)
		waitForRollouts(ctx, w)
		Expect(pluginOutput(ctx, "preview", "-f", rawManifest(`{"apiVersion": "kick.dev/v1alpha1", "kind": "KickPolicy",
			"metadata": {"name": "all", "namespace": "`+namespace+`"}, "spec": {"discovery": {"workloadSelector": {}}}}`))).To(
			MatchRegexp(`configmap/operated generates secret/generated.*generatedSources: Ignore`))

		p := selectAllPolicy(namespace)
		p.Spec.Discovery.GeneratedSources = v1alpha1.SourcesIgnore
		create(ctx, p)
		settled(ctx, p, 1, 1)
		rewrite(ctx, generated, "2")
		barrier(ctx, namespace)
		expectRestarts(ctx, 0, w)
		Expect(pluginOutput(ctx, "explain", kubectlName(w), "-n", namespace)).To(
			MatchRegexp(`secret/generated .* no .*generatedSources: Ignore; controlled by configmap/operated`))

		By("releasing the source from its controller")
		change(ctx, generated, func(s *corev1.Secret) { s.OwnerReferences = nil })
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*3))
})

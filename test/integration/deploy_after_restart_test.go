//go:build cluster

package integration

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

// chartWithRestartedAt writes a chart whose Deployments differ in the annotations of their Pod templates.
func chartWithRestartedAt(namespace string, annotations map[string]string) string {
	GinkgoHelper()
	folder := GinkgoT().TempDir()
	Expect(os.Mkdir(filepath.Join(folder, "templates"), 0o700)).To(Succeed())
	Expect(os.WriteFile(filepath.Join(folder, "Chart.yaml"), []byte("apiVersion: v2\nname: shop\nversion: 1.0.0\n"), 0o600)).To(Succeed())
	for name, line := range annotations {
		Expect(os.WriteFile(filepath.Join(folder, "templates", name+".yaml"), fmt.Appendf(nil, `
apiVersion: apps/v1
kind: Deployment
metadata: {name: %[1]s, namespace: %[2]s, labels: {app: %[1]s}}
spec:
  selector: {matchLabels: {app: %[1]s}}
  template:
    metadata:
      labels: {app: %[1]s}
      %[3]s
    spec:
      containers: [{name: app, image: "app:{{ .Values.%[1]s | default 1 }}", envFrom: [{secretRef: {name: db}}]}]
`, name, namespace, line), 0o600)).To(Succeed())
	}
	return folder
}

// rotated changes a source and waits until KICK has restarted its consumers.
func rotated(ctx context.Context, source client.Object, value string, consumers ...client.Object) {
	GinkgoHelper()
	before := map[client.Object]string{}
	for _, w := range consumers {
		before[w] = stampOf(ctx, w)
	}
	nextSecond()
	rewrite(ctx, source, value)
	for _, w := range consumers {
		Eventually(func() string { return stampOf(ctx, w) }).WithContext(ctx).ShouldNot(Equal(before[w]))
	}
	waitForPhase(ctx, v1alpha1.PhaseSucceeded, consumers...)
}

var _ = Describe("A deploy after a restart by KICK", func() {
	It("is admitted with Helm where the webhook permits it, and keeps a restartedAt that the chart does not set", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		timed := deployment(namespace, "timed")
		others := []client.Object{deployment(namespace, "plain"), deployment(namespace, "blank")}
		shop := chartWithRestartedAt(namespace, map[string]string{
			"timed": `annotations: {` + v1alpha1.RestartedAtAnnotation + `: {{ now | quote }} }`, "plain": "", "blank": "annotations:",
		})
		upgrade := func(image string) (string, error) {
			return bed.Helm(ctx, "upgrade", "--install", "shop", shop, "--namespace", namespace, "--set", "timed="+image, "--wait")
		}
		create(ctx, source)
		Expect(upgrade("1")).Error().NotTo(HaveOccurred())
		adopted(ctx, namespace)
		rotated(ctx, source, "2", append(others, timed)...)
		Expect(upgrade("2")).Error().To(MatchError(And(ContainSubstring("guard: Redirect"), Not(ContainSubstring("conflict with")))))

		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Guard = v1alpha1.GuardRedirect })
		Eventually(func() error { return k8s.Patch(ctx, copyOf(timed), restartPatch("probe"), client.DryRunAll) }).
			WithContext(ctx).MustPassRepeatedly(4).Should(Succeed())
		Expect(upgrade("3")).Error().NotTo(HaveOccurred())
		expectRestarts(ctx, 2, timed)
		Expect(upgrade("4")).Error().NotTo(HaveOccurred())
		expectRestarts(ctx, 1, others...)
		for _, w := range others {
			Expect(stampOf(ctx, w)).NotTo(BeEmpty())
			Expect(w.GetAnnotations()).NotTo(HaveKey(restartannotation.OverwrittenKey))
		}
	}, NodeTimeout(pollTimeout*2))

	It("restarts nothing for the restartedAt of its manifest, and may copy KICK's value with a new template", func(ctx SpecContext) {
		const inGit = "2020-01-01T00:00:00Z"
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		primary := deployment(namespace, "primary")
		web := deployment(namespace, "web", envFromSecret("db"))
		set := statefulSet(namespace, "set", envFromSecret("db"))
		web.Spec.RevisionHistoryLimit = new(int32(0))
		set.Spec.RevisionHistoryLimit = new(int32(0))
		create(ctx, source)
		var manifests []string
		for _, w := range []client.Object{web, set} {
			templateOf(w).Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: inGit}
			manifests = append(manifests, "--filename="+manifest(copyOf(w)))
		}
		apply := append([]string{"apply", "--server-side"}, manifests...)
		kubectl(ctx, apply...)
		waitForRollouts(ctx, web, set)
		adopted(ctx, namespace, primary)
		Expect(pluginOutput(ctx, "preview", "-f", manifest(selectAllPolicy(namespace)))).To(ContainSubstring("web: the manifest contains"))
		rotated(ctx, source, "2", web, set)
		rotated(ctx, source, "3", web, set)
		Eventually(func() int { return revisions(ctx, web) }).WithContext(ctx).Should(Equal(1))

		By("a promotion")
		copied := stampOf(ctx, web)
		Expect(k8s.Patch(ctx, copyOf(primary), restartPatch(copied))).To(MatchError(ContainSubstring("decides when this workload restarts")))
		change(ctx, primary, func(d *appsv1.Deployment) {
			d.Spec.Template.Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: copied, "flagger-id": "2"}
		})
		expectRestarts(ctx, 1, primary)

		By("the old manifest, when the requests are gone too")
		Expect(existingRequest(ctx, web).Labels).To(HaveKeyWithValue("velero.io/exclude-from-backup", "true"))
		Expect(k8s.DeleteAllOf(ctx, &v1alpha1.KickRequest{}, client.InNamespace(namespace))).To(Succeed())
		Expect(k8s.Patch(ctx, copyOf(web), restartPatch("2020-01-02T00:00:00Z"))).To(MatchError(ContainSubstring("decides when this workload restarts")))
		stamps := []string{stampOf(ctx, web), stampOf(ctx, set)}
		kubectl(ctx, apply...)
		Expect([]string{stampOf(ctx, web), stampOf(ctx, set)}).To(And(Equal(stamps), Not(ContainElement(inGit))))
	}, NodeTimeout(pollTimeout*2))

	DescribeTable("adds no restart for a chart with a fixed restartedAt, and can still be undone", func(ctx SpecContext, fixed string) {
		namespace := newNamespace(ctx)
		web := deployment(namespace, "web")
		shop := chartWithRestartedAt(namespace, map[string]string{"web": `annotations: {` + v1alpha1.RestartedAtAnnotation + `: "` + fixed + `"}`})
		upgrade := []string{"upgrade", "--install", "shop", shop, "--namespace", namespace, "--server-side=false"}
		create(ctx, secret(namespace, "db", "1"))
		Expect(bed.Helm(ctx, upgrade...)).Error().NotTo(HaveOccurred())
		waitForRollouts(ctx, web)
		policy := selectAllPolicy(namespace)
		policy.Spec.Guard = v1alpha1.GuardRedirect
		create(ctx, policy)
		Eventually(func() string {
			probe := copyOf(web)
			Expect(k8s.Patch(ctx, probe, restartPatch("probe"), client.DryRunAll)).To(Succeed())
			return templateOf(probe).Annotations[v1alpha1.RestartedAtAnnotation]
		}).WithContext(ctx).MustPassRepeatedly(4).Should(Equal(fixed))
		rolloutRestart(ctx, web)
		waitSucceeds(ctx, web)
		own := stampOf(ctx, web)
		Expect(own).NotTo(Equal(fixed))

		rendered, err := bed.Helm(ctx, "template", "shop", shop)
		Expect(err).NotTo(HaveOccurred())
		for range 2 {
			Expect(bed.Helm(ctx, upgrade...)).Error().NotTo(HaveOccurred())
			Expect(stampOf(ctx, web)).To(Equal(own))
		}
		for _, verb := range []string{"replace", "apply", "apply"} {
			kubectl(ctx, verb, "-f", rawManifest(rendered))
			Expect(stampOf(ctx, web)).To(Equal(own), verb)
		}
		kubectl(ctx, "rollout", "undo", "deployment/web", "-n", namespace)
		Expect(stampOf(ctx, web)).To(Equal(fixed))
	},
		Entry("a time", "2020-01-01T00:00:00Z", NodeTimeout(pollTimeout*2)),
		Entry("a time in the form of KICK's", "2020-01-01T00:00:00.5Z", NodeTimeout(pollTimeout*2)),
		Entry("the empty default of a value", "", NodeTimeout(pollTimeout*2)),
		Entry("a counter", "7", NodeTimeout(pollTimeout*2)),
	)
})

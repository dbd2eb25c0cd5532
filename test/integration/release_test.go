//go:build cluster

package integration

import (
	"context"
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// migratingChart writes the Secret db in a hook. An upgrade then runs the Job migrate, which lasts until the spec ends it.
func migratingChart() string {
	GinkgoHelper()
	folder := GinkgoT().TempDir()
	Expect(os.Mkdir(filepath.Join(folder, "templates"), 0o700)).To(Succeed())
	for name, text := range map[string]string{
		"Chart.yaml":  "{apiVersion: v2, name: shop, version: 1.0.0}",
		"values.yaml": "{value: one, tag: one, phase: pre-upgrade}",
		"templates/all.yaml": `
apiVersion: v1
kind: Secret
metadata:
  name: db
  annotations: {helm.sh/hook: "pre-install,pre-upgrade", helm.sh/hook-weight: "-1"}
stringData: {value: "{{ .Values.value }}"}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: migrate-{{ .Values.value }}
  annotations: {helm.sh/hook: "{{ .Values.phase }}"}
spec:
  managedBy: example.com/spec
  template:
    spec: {restartPolicy: Never, containers: [{name: app, image: registry.example/migrate}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: app, image: "registry.example/app:{{ .Values.tag }}", envFrom: [{secretRef: {name: db}}]}]
`,
	} {
		Expect(os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600)).To(Succeed())
	}
	return folder
}

// upgrading starts an upgrade to a new value. The returned function ends the migration, and waits for Helm.
func upgrading(ctx context.Context, namespace, folder, value, more string) (finish func()) {
	done := make(chan struct{})
	go func() {
		defer GinkgoRecover()
		defer close(done)
		helm(ctx, "upgrade", "shop", folder, "--namespace", namespace, "--reuse-values", "--set", "value="+value+","+more)
	}()
	return func() {
		GinkgoHelper()
		const complete = `{"status":{"startTime":"2026-01-01T00:00:00Z","completionTime":"2026-01-01T00:00:01Z","succeeded":1,` +
			`"conditions":[{"type":"SuccessCriteriaMet","status":"True"},{"type":"Complete","status":"True"}]}}`
		job := &batchv1.Job{ObjectMeta: metadata(namespace, "migrate-"+value)}
		Eventually(func() error {
			return k8s.Status().Patch(ctx, job, client.RawPatch(types.MergePatchType, []byte(complete)))
		}).WithContext(ctx).Should(Succeed())
		Eventually(done).WithContext(ctx).Should(BeClosed())
	}
}

var _ = Describe("A Helm release in progress", func() {
	var namespace, folder string
	var web *appsv1.Deployment
	BeforeEach(func(ctx SpecContext) {
		namespace, folder = newNamespace(ctx), migratingChart()
		helm(ctx, "install", "shop", folder, "--namespace", namespace)
		web = &appsv1.Deployment{ObjectMeta: metadata(namespace, "web")}
		rolledOut(ctx, web)
		create(ctx, everything(namespace))
		reached(ctx, v1alpha1.PhaseNoLongerRequired, web)
		nextSecond()
	}, NodeTimeout(patience))

	It("holds the restart, so that a new Secret and a new image make one rollout", func(ctx SpecContext) {
		finish := upgrading(ctx, namespace, folder, "two", "tag=two")
		Expect(blocked(ctx, v1alpha1.ReasonHelmInProgress, web).Status.Gate.Overridable).To(BeTrue())
		for _, user := range [][]string{nil, member(ctx, namespace, "vera", "view")} {
			Expect(explained(ctx, web, user...).Gate).To(ContainElement(And(
				HaveField("Reason", v1alpha1.ReasonHelmInProgress), HaveField("Detail", ContainSubstring("Helm upgrades the release")))))
		}
		finish()
		reached(ctx, v1alpha1.PhaseNoLongerRequired, web)
		rolledOut(ctx, web)
		Expect(revisions(ctx, web)).To(Equal(2))
		Expect(stampOf(ctx, web)).To(BeEmpty())

		By("without a new image the restart follows the upgrade")
		nextSecond()
		finish = upgrading(ctx, namespace, folder, "three", "tag=two")
		blocked(ctx, v1alpha1.ReasonHelmInProgress, web)
		finish()
		restarted(ctx, 2, web)
	}, NodeTimeout(patience*3))

	It("holds nothing that Helm may be waiting for, and nothing if the policy says so", func(ctx SpecContext) {
		By("a hook after the manifests runs kubectl kick wait")
		finish := upgrading(ctx, namespace, folder, "two", "phase=post-upgrade")
		stamp := stampedAgain(ctx, web, "")
		waited(ctx, web)
		finish()

		By("a Pod fails")
		nextSecond()
		finish = upgrading(ctx, namespace, folder, "three", "phase=pre-upgrade")
		blocked(ctx, v1alpha1.ReasonHelmInProgress, web)
		losesAPod(ctx, web)
		stamp = stampedAgain(ctx, web, stamp)
		reached(ctx, v1alpha1.PhaseSucceeded, web)

		By("the policy ignores Helm")
		nextSecond()
		rewrite(ctx, &corev1.Secret{ObjectMeta: metadata(namespace, "db")}, "four")
		blocked(ctx, v1alpha1.ReasonHelmInProgress, web)
		change(ctx, everything(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Restart.Helm = v1alpha1.HelmIgnore })
		stampedAgain(ctx, web, stamp)
		finish()
	}, NodeTimeout(patience*3))
})

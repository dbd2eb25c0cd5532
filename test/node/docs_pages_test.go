//go:build cluster

package node

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/manual"
)

func newReader(ctx context.Context) manual.Reader {
	GinkgoHelper()
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{GenerateName: "reader-"}}
	Expect(k8s.Create(ctx, namespace)).To(Succeed())
	DeferCleanup(func(ctx context.Context) { Expect(client.IgnoreNotFound(k8s.Delete(ctx, namespace))).To(Succeed()) })
	// The API server reaches the webhook only once kube-proxy has caught up.
	probe := &v1alpha1.KickPolicy{ObjectMeta: metav1.ObjectMeta{Name: "probe", Namespace: namespace.Name}}
	Eventually(func() error { return k8s.Create(ctx, probe, client.DryRunAll) }).WithContext(ctx).Should(Succeed())

	plugin, err := filepath.Abs(released("kubectl-kick_linux_*[0-9]"))
	Expect(err).NotTo(HaveOccurred())
	reader := manual.Reader{
		Checkout: "../..", Folder: GinkgoT().TempDir(), Namespace: namespace.Name,
		Kubeconfig: filepath.Join(node.Dir(), "kubeconfig"), Kubectl: node.Binaries().Kubectl, Plugin: plugin, Log: GinkgoWriter,
	}
	Expect(reader.Prepare()).To(Succeed())
	return reader
}

// setup is what a guide can leave behind for the next one: the reader's files, and the objects of the example with their settings.
// It has no values of Secrets and ConfigMaps, because the guides exist to change those.
func setup(ctx context.Context, reader manual.Reader) map[string]any {
	GinkgoHelper()
	files, err := filepath.Glob(filepath.Join(reader.Folder, "[^.]*"))
	Expect(err).NotTo(HaveOccurred())
	found := map[string]any{"files": files}
	for _, kind := range []schema.GroupVersionKind{
		v1alpha1.GroupVersion.WithKind("KickPolicy"), appsv1.SchemeGroupVersion.WithKind("Deployment"),
		batchv1.SchemeGroupVersion.WithKind("Job"), corev1.SchemeGroupVersion.WithKind("Secret"),
		corev1.SchemeGroupVersion.WithKind("ConfigMap"),
	} {
		var list unstructured.UnstructuredList
		list.SetGroupVersionKind(kind)
		Expect(k8s.List(ctx, &list, client.InNamespace(reader.Namespace))).To(Succeed())
		for _, object := range list.Items {
			annotations := map[string]string{}
			for key, value := range object.GetAnnotations() {
				if !writtenByPrograms.MatchString(key) {
					annotations[key] = value
				}
			}
			unstructured.RemoveNestedField(object.Object, "spec", "template", "metadata", "annotations") // Each restart changes these.
			found[kind.Kind+"/"+object.GetName()] = map[string]any{
				"labels": labels.Set(object.GetLabels()).String(), "annotations": annotations, "spec": object.Object["spec"],
			}
		}
	}
	return found
}

// writtenByPrograms matches the annotations in which kubectl, Kubernetes and KICK keep their records.
var writtenByPrograms = regexp.MustCompile(`kubernetes\.io/|^kick\.dev/(redirected|displaced)-`)

// The pages that do not continue the quickstart are in test/integration.
var _ = Describe("The manual", func() {
	It("can be followed from the quickstart through each guide that continues it", startsFirst, func(ctx SpecContext) {
		reader := newReader(ctx)
		checkout := os.DirFS(reader.Checkout)
		guides, err := manual.Guides(checkout)
		Expect(err).NotTo(HaveOccurred())
		read := func(page string) string {
			text, err := fs.ReadFile(checkout, page)
			Expect(err).NotTo(HaveOccurred())
			return string(text)
		}
		follow := func(page, text string) {
			By("following " + page)
			ctx, cancel := context.WithTimeout(ctx, 2*pollTimeout)
			defer cancel()
			Expect(reader.FollowPart(ctx, page, text)).To(Succeed())
		}

		const quickstart = "docs/quickstart.md"
		beginning, cleanUp, _ := strings.Cut(read(quickstart), "Clean up\n")
		follow(quickstart, beginning)
		afterQuickstart := setup(ctx, reader)
		for _, guide := range guides {
			follow(guide, read(guide))
			// So each guide begins as it does for a reader who skips the guides before it.
			Expect(setup(ctx, reader)).To(BeComparableTo(afterQuickstart), "%s has to undo its settings", guide)
		}
		follow(quickstart, cleanUp)
	}, NodeTimeout(6*pollTimeout))
})

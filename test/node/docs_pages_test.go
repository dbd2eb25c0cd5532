//go:build cluster

package node

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/manual"
)

func newReader(ctx context.Context) manual.Reader {
	GinkgoHelper()
	namespace := &corev1.Namespace{GenerateName: "reader-"}
	Expect(k8s.Create(ctx, namespace)).To(Succeed())
	DeferCleanup(func(ctx context.Context) { Expect(client.IgnoreNotFound(k8s.Delete(ctx, namespace))).To(Succeed()) })
	// The API server reaches the webhook only once kube-proxy has caught up.
	probe := &v1alpha1.KickPolicy{Name: "probe", Namespace: namespace.Name}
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

// setup is what a guide can leave behind for the next one. It has no values of Secrets and ConfigMaps, because the guides exist to change
// those.
type setup struct {
	Files []string
	// Objects holds the settings of each object of the example, by its type and name.
	Objects     map[string]settings
	Policies    map[string]v1alpha1.KickPolicySpec
	Deployments map[string]appsv1.DeploymentSpec
}

type settings struct{ Labels, Annotations string }

func setupOf(ctx context.Context, reader manual.Reader) setup {
	GinkgoHelper()
	files, err := filepath.Glob(filepath.Join(reader.Folder, "[^.]*"))
	Expect(err).NotTo(HaveOccurred())
	found := setup{files, map[string]settings{}, map[string]v1alpha1.KickPolicySpec{}, map[string]appsv1.DeploymentSpec{}}
	policies := &v1alpha1.KickPolicyList{}
	deployments := &appsv1.DeploymentList{}
	for _, list := range []client.ObjectList{policies, deployments, &batchv1.JobList{}, &corev1.SecretList{}, &corev1.ConfigMapList{}} {
		Expect(k8s.List(ctx, list, client.InNamespace(reader.Namespace))).To(Succeed())
		Expect(meta.EachListItem(list, func(item runtime.Object) error {
			object := item.(client.Object)
			maps.DeleteFunc(object.GetAnnotations(), func(key, _ string) bool { return writtenByPrograms.MatchString(key) })
			found.Objects[fmt.Sprintf("%T %s", object, object.GetName())] = settings{
				Labels: labels.Set(object.GetLabels()).String(), Annotations: labels.Set(object.GetAnnotations()).String(),
			}
			return nil
		})).To(Succeed())
	}
	for _, policy := range policies.Items {
		found.Policies[policy.Name] = policy.Spec
	}
	for _, deployment := range deployments.Items {
		deployment.Spec.Template.Annotations = nil // Each restart changes these.
		found.Deployments[deployment.Name] = deployment.Spec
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
		afterQuickstart := setupOf(ctx, reader)
		for _, guide := range guides {
			follow(guide, read(guide))
			// So each guide begins as it does for a reader who skips the guides before it.
			Expect(setupOf(ctx, reader)).To(BeComparableTo(afterQuickstart), "%s has to undo its settings", guide)
		}
		follow(quickstart, cleanUp)
	}, NodeTimeout(6*pollTimeout))
})

//go:build cluster

package node

import (
	"context"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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

// The pages that need no running container are in test/integration.
var _ = Describe("The manual", func() {
	It("shows in the quickstart what its commands do", func(ctx SpecContext) {
		Expect(newReader(ctx).Follow(ctx, "docs/quickstart.md")).To(Succeed())
	}, NodeTimeout(2*pollTimeout))

	DescribeTable("shows in a guide what its commands do", func(ctx SpecContext, page string) {
		reader := newReader(ctx)
		Expect(reader.DoQuickstart(ctx)).To(Succeed())
		Expect(reader.Follow(ctx, "docs/"+page)).To(Succeed())
	},
		Entry(nil, "canaries.md", startsFirst, NodeTimeout(2*pollTimeout)),
		Entry(nil, "rotation.md", NodeTimeout(2*pollTimeout)))
})

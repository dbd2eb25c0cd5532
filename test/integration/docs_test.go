//go:build cluster

package integration

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/kick-dev/kick/test/internal/manual"
)

func newReader(ctx context.Context) manual.Reader {
	GinkgoHelper()
	plugin, err := filepath.Abs("../../bin/kubectl-kick")
	Expect(err).NotTo(HaveOccurred())
	reader := manual.Reader{
		Checkout: "../..", Folder: GinkgoT().TempDir(), Namespace: newNamespace(ctx),
		Kubeconfig: bed.Kubeconfig(), Kubectl: bed.Binaries().Kubectl, Plugin: plugin, Log: GinkgoWriter,
	}
	Expect(reader.Prepare()).To(Succeed())
	return reader
}

// The quickstart and the guides that continue it are in test/node, because their containers have to run.
var _ = Describe("The manual", func() {
	It("shows in the README what its commands do", func(ctx SpecContext) {
		Expect(newReader(ctx).Follow(ctx, "README.md")).To(Succeed())
	}, NodeTimeout(pollTimeout))

	DescribeTable("shows in a guide what its commands do", func(ctx SpecContext, page string) {
		reader := newReader(ctx)
		Expect(reader.CreateExample(ctx)).To(Succeed())
		Expect(reader.Follow(ctx, "docs/"+page)).To(Succeed())
	},
		Entry(nil, "migration.md", NodeTimeout(pollTimeout)),
		Entry(nil, "troubleshooting.md", NodeTimeout(pollTimeout)))

	It("has the policy of Helm's notes, which can be pasted into a shell", func(ctx SpecContext) {
		reader := newReader(ctx)
		notes := helm(ctx, "get", "notes", "kick", "--namespace", kickNamespace)
		command := regexp.MustCompile(`(?s) *kubectl apply .*?\n *POLICY\n`).FindString(notes)
		Expect(command).NotTo(BeEmpty(), notes)
		Expect(reader.Type(ctx, strings.ReplaceAll(command, "namespace: default", "namespace: shop"))).To(Succeed())
		Expect(kubectl(ctx, "apply", "-f", filepath.Join(reader.Folder, "docs", "examples", "policy.yaml"))).To(ContainSubstring("all unchanged"))
	}, NodeTimeout(pollTimeout))

	It("has only manifests of KICK that the API server and the webhooks accept", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		pages, err := filepath.Glob("../../docs/*.md")
		Expect(err).NotTo(HaveOccurred())
		applied := 0
		for _, page := range pages {
			text, err := os.ReadFile(page)
			Expect(err).NotTo(HaveOccurred())
			for _, step := range manual.Steps(strings.ReplaceAll(string(text), "namespace: shop", "namespace: "+namespace)) {
				if strings.Contains(step.Manifest, "apiVersion: kick.dev/") {
					output, err := bed.Kubectl(ctx, "apply", "--server-side", "--dry-run=server", "--validate=strict", "-f", rawManifest(step.Manifest))
					Expect(err).NotTo(HaveOccurred(), "%s\nin %s:\n%s", output, page, step.Manifest)
					applied++
				}
			}
		}
		Expect(applied).To(BeNumerically(">", 10))
	}, NodeTimeout(pollTimeout))
})

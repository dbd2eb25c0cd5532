//go:build cluster

package integration

import (
	"os"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("Completion through kubectl", func() {
	It("offers the names of workloads, policies, notifications and namespaces", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		policy := everything(namespace)
		create(ctx, deployment(namespace, "web"), deployment(namespace, "api"), secret(namespace, "db", "1"), barePod(namespace, "bare"))
		create(ctx, policy, notification(namespace, "chat"))
		bin, err := filepath.Abs("../../bin")
		Expect(err).NotTo(HaveOccurred())
		GinkgoT().Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
		offers := func(line string) []string {
			GinkgoHelper()
			out, err := bed.Kubectl(ctx, append([]string{"__completeNoDesc", "kick", "-n", namespace}, strings.Split(line, " ")...)...)
			Expect(err).NotTo(HaveOccurred())
			words, _, _ := strings.Cut(out, ":")
			return strings.Fields(words)
		}
		Expect(offers("explain deploy/")).To(ConsistOf("deploy/api", "deploy/web"))
		Expect(offers("wait deployment w")).To(ConsistOf("web"))
		Expect(offers("explain deployment web ")).To(BeEmpty())
		Expect(offers("wait secret/")).To(ConsistOf("secret/db"))
		Expect(offers("explain pod b")).To(ConsistOf("bare"))
		Expect(offers("restart secret/")).To(ConsistOf("secret/db"))
		Expect(offers("restart pod/")).To(BeEmpty())
		Expect(offers("explain sts/")).To(BeEmpty())
		Expect(offers("restart deploy/web deploy/")).To(ConsistOf("deploy/api"))
		Expect(offers("restart deployments.apps api ")).To(ConsistOf("web"))
		Expect(offers("calendar ")).To(ContainElement(policy.Name))
		Expect(offers("test-notification ")).To(ConsistOf("chat"))
		Expect(offers("status -n ")).To(ContainElements(namespace, kickNamespace))
	}, NodeTimeout(patience))
})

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
		policy := selectAllPolicy(namespace)
		create(ctx, deployment(namespace, "web"), deployment(namespace, "api"), secret(namespace, "db", "1"), barePod(namespace, "bare"))
		create(ctx, policy, notification(namespace, "chat"))
		bin, err := filepath.Abs("../../bin")
		Expect(err).NotTo(HaveOccurred())
		GinkgoT().Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
		completions := func(line string) []string {
			GinkgoHelper()
			out, err := bed.Kubectl(ctx, append([]string{"__completeNoDesc", "kick", "-n", namespace}, strings.Split(line, " ")...)...)
			Expect(err).NotTo(HaveOccurred())
			words, _, _ := strings.Cut(out, ":")
			return strings.Fields(words)
		}
		Expect(completions("explain deploy/")).To(ConsistOf("deploy/api", "deploy/web"))
		Expect(completions("wait deployment w")).To(ConsistOf("web"))
		Expect(completions("explain deployment web ")).To(BeEmpty())
		Expect(completions("wait secret/")).To(ConsistOf("secret/db"))
		Expect(completions("explain pod b")).To(ConsistOf("bare"))
		Expect(completions("restart secret/")).To(ConsistOf("secret/db"))
		Expect(completions("restart pod/")).To(BeEmpty())
		Expect(completions("explain sts/")).To(BeEmpty())
		Expect(completions("restart deploy/web deploy/")).To(ConsistOf("deploy/api"))
		Expect(completions("restart deployments.apps api ")).To(ConsistOf("web"))
		Expect(completions("calendar ")).To(ContainElement(policy.Name))
		Expect(completions("test-notification ")).To(ConsistOf("chat"))
		Expect(completions("status -n ")).To(ContainElements(namespace, kickNamespace))
	}, NodeTimeout(pollTimeout))
})

//go:build cluster

package integration

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/test/internal/manual"
	"github.com/kick-dev/kick/test/internal/pluginwait"
)

// rotationGuide returns the commands of the guide up to its wait. It skips the Job, as the guide says for simulated nodes.
func rotationGuide() (commands []string) {
	page, _ := os.ReadFile("../../docs/rotation.md")
	_, steps, _ := strings.Cut(string(page), "### 1.")
	for _, step := range manual.Steps(steps) {
		commands = append(commands, strings.Split(step.Commands, "\n")...)
		if strings.HasPrefix(step.Commands, "kubectl kick wait") {
			return commands
		}
	}
	panic("docs/rotation.md has no steps that end with a wait")
}

// asEditor returns a reader with only the built-in role edit.
func asEditor(ctx context.Context, reader manual.Reader) manual.Reader {
	GinkgoHelper()
	bindUserRole(ctx, reader.Namespace, "edith", "edit")
	config, err := clientcmd.LoadFromFile(reader.Kubeconfig)
	Expect(err).NotTo(HaveOccurred())
	for _, user := range config.AuthInfos {
		user.Impersonate = "edith"
	}
	reader.Kubeconfig = filepath.Join(reader.Folder, "edith")
	Expect(clientcmd.WriteToFile(*config, reader.Kubeconfig)).To(Succeed())
	Expect(reader.Type(ctx, `export KUBECONFIG="$PWD/edith"`)).To(Succeed())
	Expect(reader.Type(ctx, "kubectl get kickledgers -A")).To(MatchError(ContainSubstring("Forbidden")))
	return reader
}

var _ = Describe("The rotation guide", func() {
	commands := rotationGuide()
	wait := commands[len(commands)-1]
	for done := 1; done <= len(commands); done++ {
		It(fmt.Sprintf("can be started again from the top after command %d", done), func(ctx SpecContext) {
			reader := newReader(ctx)
			Expect(reader.CreateExample(ctx)).To(Succeed())
			reader = asEditor(ctx, reader)
			// The guide's commands forget this place.
			forgotten := secret(reader.Namespace, "uri", "postgres://app:first-password@db")
			create(ctx, forgotten)
			var firstPods corev1.PodList
			Expect(k8s.List(ctx, &firstPods, client.InNamespace(reader.Namespace))).To(Succeed())
			Expect(firstPods.Items).To(HaveLen(2))
			run := func(lines []string) error { return reader.Type(ctx, strings.Join(lines, "\n")) }
			expectWaitToBlock := func() {
				GinkgoHelper()
				_, _, err := pluginwait.Interrupt(reader.Command(ctx, wait), "secret/uri")
				Expect(err).NotTo(HaveOccurred())
			}

			beforeWait := commands[:len(commands)-1]
			Expect(run(commands[:min(done, len(beforeWait))])).To(Succeed())
			if done == len(commands) {
				expectWaitToBlock()
			}
			Expect(run(beforeWait)).To(Succeed())
			expectWaitToBlock()

			rewrite(ctx, forgotten, "postgres://app:second-password@db")
			Expect(run(commands)).To(Succeed())
			for _, pod := range firstPods.Items {
				Expect(k8s.Get(ctx, client.ObjectKeyFromObject(&pod), &pod)).To(MatchError(apierrors.IsNotFound, "IsNotFound"))
			}

			By("starting again after the wait has succeeded")
			Expect(run(commands)).To(MatchError(ContainSubstring("kubectl kick wait --old-value-file old.txt --state rotation.json")))
			Expect(reader.Type(ctx, wait)).To(Succeed())
		}, NodeTimeout(pollTimeout*4))
	}

	It("does not take the new password for the old one in a retry that has lost a file", func(ctx SpecContext) {
		reader := newReader(ctx)
		Expect(reader.CreateExample(ctx)).To(Succeed())
		beforeWait := strings.Join(commands[:len(commands)-1], "\n")
		Expect(reader.Type(ctx, beforeWait)).To(Succeed())

		By("keeping only old.txt")
		Expect(reader.Type(ctx, "mv rotation.json saved.json\nrm new.txt\n"+commands[0])).To(Succeed())
		Expect(os.ReadFile(filepath.Join(reader.Folder, "old.txt"))).To(BeEquivalentTo("first-password"))

		By("keeping only the state file")
		Expect(reader.Type(ctx, "mv saved.json rotation.json\nrm old.txt")).To(Succeed())
		Expect(reader.Type(ctx, beforeWait)).To(MatchError(ContainSubstring("--old-value-file")))
		Expect(reader.Type(ctx, "test ! -e old.txt")).To(Succeed())
	}, NodeTimeout(pollTimeout*4))
})

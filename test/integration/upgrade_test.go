//go:build cluster

package integration

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// previousCommit is a version that users have installed, and previousImage the name under which its manager runs here.
const previousCommit, previousImage = "b716cea", "former.test/kick"

// buildPrevious returns the chart and the manager of previousCommit. It skips the spec if the clone lacks that commit.
func buildPrevious(ctx context.Context) (chart, manager string) {
	GinkgoHelper()
	tree := GinkgoT().TempDir()
	archive := filepath.Join(tree, "sources.tar")
	if out, err := exec.CommandContext(ctx, "git", "-C", "../..", "archive", "--output", archive, previousCommit).CombinedOutput(); err != nil {
		Skip("this clone lacks commit " + previousCommit + ": " + string(out))
	}
	for _, words := range [][]string{{"tar", "-xf", archive}, {"go", "build", "-buildvcs=false", "-ldflags=-s -w", "./cmd/manager"}} {
		command := exec.CommandContext(ctx, words[0], words[1:]...)
		command.Dir = tree
		out, err := command.CombinedOutput()
		Expect(err).NotTo(HaveOccurred(), string(out))
	}
	chart = filepath.Join(tree, "charts", "kick")
	values, err := os.ReadFile(filepath.Join(chart, "values.yaml"))
	Expect(err).NotTo(HaveOccurred())
	Expect(os.WriteFile(filepath.Join(chart, "values.yaml"), []byte(strings.Replace(string(values), image, previousImage, 1)), 0o600)).To(Succeed())
	return chart, filepath.Join(tree, "manager")
}

var _ = Describe("An upgrade from an earlier commit", longSpec, func() {
	It("keeps the values, restarts nothing, and finishes a waiting restart", func(ctx SpecContext) {
		formerChart, formerManager := buildPrevious(ctx)
		shared := bed
		sharedClient := k8s
		startTestbedWith(ctx, map[string]string{previousImage: formerManager})
		DeferCleanup(func(ctx context.Context) {
			stopTestbed(ctx)
			bed = shared
			k8s = sharedClient
		})
		home := newNamespace(ctx)
		quiet := newNamespace(ctx)
		waiting := newNamespace(ctx)
		install(ctx, home, formerChart, "workers: 7")
		fresh := deployment(quiet, "web", envFromSecret("db"))
		stale := deployment(waiting, "web", envFromSecret("db"))
		adopted(ctx, quiet, secret(quiet, "db", "1"), fresh)
		source := secret(waiting, "db", "1")
		adoptConsumers(ctx, func(p *v1alpha1.KickPolicySpec) { p.Schedule = closedNow() }, source, stale)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseWaitingForGate, stale)

		upgrade := []string{"upgrade", release, chart, "--namespace", home, "--server-side=true", "--force-conflicts"}
		Expect(helm(ctx, append(upgrade, "--reuse-values", "--dry-run=server")...)).To(ContainSubstring("runAsUser: 65532"))
		helm(ctx, append(upgrade, "--reset-then-reuse-values")...)
		Eventually(func() string {
			return kubectl(ctx, "get", "pods", "--namespace", home, "--output", "jsonpath={.items[*].spec.containers[*]}")
		}).WithContext(ctx).Should(And(ContainSubstring("--workers=7"), Not(ContainSubstring(previousImage))))

		barrier(ctx, quiet)
		expectRestarts(ctx, 0, fresh, stale)
		change(ctx, selectAllPolicy(waiting), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = windows() })
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, stale)
		expectRestarts(ctx, 1, stale)
		Eventually(func(g Gomega) {
			out, _, err := kick(ctx, "doctor", "-n", quiet)
			g.Expect(err).NotTo(HaveOccurred(), out)
		}).WithContext(ctx).Should(Succeed())
	}, NodeTimeout(pollTimeout*10))
})

//go:build cluster

package integration

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// leader is the replica that leads.
func leader(ctx context.Context) testbed.PodProcess {
	GinkgoHelper()
	var leads []testbed.PodProcess
	Eventually(func(g Gomega) {
		running := kickPods(kickNamespace)
		leads = nil
		for _, process := range running {
			if total(scrape(ctx, process), `leader_election_master_status\{name="kick"\}`) == 1 {
				leads = append(leads, process)
			}
		}
		g.Expect(leads).To(HaveLen(1))
	}).WithContext(ctx).Should(Succeed())
	return leads[0]
}

// stampWrites counts KICK's writes of workloads of a namespace since the mark, by the codes of their answers.
func stampWrites(namespace string, since testbed.AuditMark) map[int]int {
	GinkgoHelper()
	events, err := bed.Audit().Events(testbed.AuditFilter{User: kickUser, Verb: "patch", Resource: "deployments", Namespace: namespace,
		From: since})
	Expect(err).NotTo(HaveOccurred())
	codes := map[int]int{}
	for _, e := range events {
		codes[e.Code]++
	}
	return codes
}

var _ = Describe("Several replicas", func() {
	DescribeTable("restart each workload once, even if the leader dies meanwhile", func(ctx SpecContext, replicas int32) {
		DeferCleanup(configureKick, "replicas=2")
		configureKick(ctx, fmt.Sprintf("replicas=%d", replicas))
		namespace := newNamespace(ctx)
		number := shortOrFull(10, 50)
		source := secret(namespace, "db", "1")
		objects := []client.Object{source}
		workloads := []client.Object{}
		for i := range number {
			workloads = append(workloads, deployment(namespace, fmt.Sprintf("web-%d", i), envFromSecret("db")))
		}
		adopted(ctx, namespace, append(objects, workloads...)...)

		began := bed.Audit().Mark()
		rewrite(ctx, source, "2")
		Eventually(func() map[int]int { return stampWrites(namespace, began) }).WithContext(ctx).Should(HaveKeyWithValue(200, number))
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, workloads...)
		expectRestarts(ctx, 1, workloads...)

		leads := leader(ctx)
		rewrite(ctx, source, "3")
		Eventually(func() map[int]int { return stampWrites(namespace, began) }).WithContext(ctx).WithPolling(pollInterval / 10).
			Should(HaveKeyWithValue(200, BeNumerically(">", number)))
		leads.Kill()
		for _, w := range workloads {
			Eventually(func() int { return revisions(ctx, w) }).WithContext(ctx).Should(Equal(3), w.GetName())
		}
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, workloads...)
		barrier(ctx, namespace)
		expectRestarts(ctx, 2, workloads...)
	},
		Entry("with two replicas", int32(2), NodeTimeout(pollTimeout*8)),
		Entry("with three replicas", longSpec, int32(3), NodeTimeout(pollTimeout*8)),
	)

	It("without a leader are refused by chart and manager", func(ctx SpecContext) {
		output, err := upgradeKick(ctx, "leaderElection.enabled=false")
		Expect(err).To(MatchError(ContainSubstring("replicas: 2 needs leaderElection.enabled: true")), output)
		manager, err := filepath.Abs("../../bin/manager")
		Expect(err).NotTo(HaveOccurred())
		printed, err := exec.CommandContext(ctx, manager, "--namespace=kick-system", "--replicas=2", "--leader-elect=false").CombinedOutput()
		Expect(err).To(HaveOccurred())
		Expect(string(printed)).To(ContainSubstring("--replicas=2 needs --leader-elect"))
	}, NodeTimeout(pollTimeout))

	It("leave a Lease that the plugin does not mistake for an outage after leader election is switched off", longSpec, func(ctx SpecContext) {
		namespace, _, _ := adoptedWeb(ctx)
		editor := bindUserRole(ctx, namespace, "editor", "edit")
		DeferCleanup(func(ctx SpecContext) {
			Expect(upgradeKick(ctx, "replicas=2,leaderElection.enabled=true")).Error().NotTo(HaveOccurred())
		})
		Expect(upgradeKick(ctx, "replicas=1,leaderElection.enabled=false")).Error().NotTo(HaveOccurred())
		kubectl(ctx, "patch", "lease", v1alpha1.LeaderLease, "-n", kickNamespace, "-p", `{"spec": {"renewTime": "2020-01-01T00:00:00.000000Z"}}`)
		for _, user := range [][]string{nil, editor} {
			Eventually(func() string { return stderrOf(ctx, append(user, "status", "-n", namespace)...) }).WithContext(ctx).
				ShouldNot(ContainSubstring("KICK"))
			report, _, _ := kick(ctx, append(user, "doctor", "-n", namespace)...)
			Expect(report).To(ContainSubstring("leader election is disabled"))
		}

		scaleKick(ctx, 0)
		for _, user := range [][]string{nil, editor} {
			Expect(stderrOf(ctx, append(user, "status", "-n", namespace)...)).To(HavePrefix("Warning: KICK is not running"))
			Expect(pluginFails(ctx, append(user, "doctor", "-n", namespace)...)).To(ContainSubstring("PROBLEM"))
		}
	}, NodeTimeout(pollTimeout*4))
})

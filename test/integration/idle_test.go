//go:build cluster

package integration

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// fullEnv runs the long specs at full length.
const fullEnv = "KICK_TEST_FULL"

// shortOrFull is how long a spec watches or how often it repeats: a sample, or the full amount when fullEnv is set.
func shortOrFull[T any](sample, full T) T {
	if os.Getenv(fullEnv) != "" {
		return full
	}
	return sample
}

// kickUser is KICK to the API server.
const kickUser = "system:serviceaccount:" + kickNamespace + ":kick"

// kickWrites lists the writes of KICK about a namespace since the mark: to its objects, and to its ledger.
func kickWrites(namespace string, since testbed.AuditMark) []string {
	GinkgoHelper()
	events, err := bed.Audit().Events(testbed.AuditFilter{
		User: kickUser, From: since,
		Match: func(e testbed.AuditEvent) bool {
			return isAboutNamespace(e, namespace) && e.Verb != "get" && e.Verb != "list" && e.Verb != "watch"
		},
	})
	Expect(err).NotTo(HaveOccurred())
	var writes []string
	for _, e := range events {
		writes = append(writes, strings.Join([]string{e.Verb, e.Resource, e.Subresource, e.Name, strconv.Itoa(e.Code)}, " "))
	}
	return writes
}

// isAboutNamespace reports whether a request was about an object of a namespace or about its ledger.
func isAboutNamespace(e testbed.AuditEvent, namespace string) bool {
	isItsLedger := e.Resource == "kickledgers" && strings.HasPrefix(e.Name, namespace)
	return e.Namespace == namespace || isItsLedger
}

// reconcileCount counts the reconciliations of workloads in all replicas.
func reconcileCount(ctx context.Context) int {
	GinkgoHelper()
	running := kickPods(kickNamespace)
	sum := 0
	for _, process := range running {
		sum += total(scrape(ctx, process), `controller_runtime_reconcile_total\{controller="kickrequest",[^}]*\}`)
	}
	return sum
}

// touch changes an annotation and a label of an object: metadata, and nothing else.
func touch(ctx context.Context, value int, objects ...client.Object) {
	GinkgoHelper()
	patch := client.RawPatch(types.MergePatchType,
		fmt.Appendf(nil, `{"metadata":{"annotations":{"touched":"%[1]d"},"labels":{"touched":"%[1]d"}}}`, value))
	for _, object := range objects {
		Expect(k8s.Patch(ctx, object, patch)).To(Succeed())
	}
}

var _ = Describe("KICK with nothing to do", func() {
	It("writes nothing in a hundred reconciles of settled workloads, and only the ledger for metadata of their sources", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		db := secret(namespace, "db", "1")
		cfg := configMap(namespace, "cfg", "1")
		fresh := []client.Object{
			deployment(namespace, "fresh-d", envFromConfigMap("cfg")), statefulSet(namespace, "fresh-s", envFromConfigMap("cfg")),
		}
		restartedByKick := []client.Object{deployment(namespace, "kicked-d", envFromSecret("db")),
			daemonSet(namespace, "kicked-l", envFromSecret("db"))}
		bystander := deployment(namespace, "bystander") // consumes nothing, so it never has a request
		create(ctx, db, cfg, bystander)
		create(ctx, append(fresh, restartedByKick...)...)
		waitForRollouts(ctx, append(fresh, restartedByKick...)...)
		waitForRollouts(ctx, bystander)
		create(ctx, selectAllPolicy(namespace))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, append(fresh, restartedByKick...)...)
		nextSecond()
		rewrite(ctx, db, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, restartedByKick...)
		settled(ctx, selectAllPolicy(namespace), 5, 2)

		mark := bed.Audit().Mark()
		before := reconcileCount(ctx)
		round := 0
		Eventually(func() int {
			round++
			touch(ctx, round, fresh...)
			touch(ctx, round, restartedByKick...)
			touch(ctx, round, bystander, selectAllPolicy(namespace))
			return reconcileCount(ctx) - before
		}).WithContext(ctx).Should(BeNumerically(">=", 100))
		Expect(kickWrites(namespace, mark)).To(BeEmpty())

		labelAsAnother(ctx, db)
		labelAsAnother(ctx, cfg)
		Eventually(func() []string { return kickWrites(namespace, mark) }).WithContext(ctx).ShouldNot(BeEmpty())
		Expect(kickWrites(namespace, mark)).To(HaveEach(ContainSubstring("kickledgers")))
	}, NodeTimeout(pollTimeout*2))
})

// settled waits for KICK's two delayed writes: the ledger's delivery marks and the counts in the policy's status.
func settled(ctx context.Context, policy *v1alpha1.KickPolicy, workloads, sources int32) {
	GinkgoHelper()
	Eventually(func(g Gomega) {
		g.Expect(ledgerVersionOrEmpty(ctx, policy.Namespace)).NotTo(BeEmpty())
		refresh(ctx, policy)
		g.Expect(policy.Status.MatchedWorkloads).To(HaveValue(Equal(workloads)))
		g.Expect(policy.Status.ObservedSources).To(HaveValue(Equal(sources)))
	}).WithContext(ctx).Should(Succeed())
}

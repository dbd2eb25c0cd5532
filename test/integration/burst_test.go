//go:build cluster

package integration

import (
	"context"
	"fmt"
	"slices"
	"sync"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// countKickReads counts what KICK has asked of a kind in a namespace since the mark.
func countKickReads(namespace, verb, resource string, since testbed.AuditMark) int {
	GinkgoHelper()
	events, err := bed.Audit().Events(testbed.AuditFilter{
		User: kickUser, From: since,
		Match: func(e testbed.AuditEvent) bool {
			return e.Namespace == namespace && e.Verb == verb && e.Resource == resource
		},
	})
	Expect(err).NotTo(HaveOccurred())
	return len(events)
}

// rewriteConcurrently gives sources a new value at the same time.
func rewriteConcurrently(ctx context.Context, value string, sources ...client.Object) {
	GinkgoHelper()
	patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"data":{"key":%q}}`, value))
	failed := make([]error, len(sources))
	var group sync.WaitGroup
	for i, source := range sources {
		group.Go(func() { failed[i] = k8s.Patch(ctx, source, patch) })
	}
	group.Wait()
	Expect(failed).To(HaveEach(BeNil()))
}

var _ = Describe("A burst of changes", func() {
	const workloads = 40
	var namespace string
	var shared client.Object
	var own, consumers []client.Object

	BeforeEach(func(ctx SpecContext) {
		namespace = newNamespace(ctx)
		shared = configMap(namespace, "shared", "1")
		own = nil
		consumers = nil
		for i := range workloads {
			name := fmt.Sprintf("own-%02d", i)
			own = append(own, configMap(namespace, name, "1"))
			consumers = append(consumers, deployment(namespace, fmt.Sprintf("app-%02d", i), envFromConfigMap(name), envFromConfigMap("shared")))
		}
		adopted(ctx, namespace, slices.Concat([]client.Object{shared}, own, consumers)...)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, consumers...)
		nextSecond()
	}, NodeTimeout(pollTimeout*2))

	DescribeTable("restarts each workload once and reads each changed source once", func(ctx SpecContext, changed func() []client.Object) {
		mark := bed.Audit().Mark()
		rewriteConcurrently(ctx, "2", changed()...)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, consumers...)
		expectRestarts(ctx, 1, consumers...)
		Expect(countKickReads(namespace, "get", "configmaps", mark)).To(Equal(len(changed())))
	},
		Entry("when many sources change at the same time", func() []client.Object { return own }),
		Entry("when many workloads consume what changes", func() []client.Object { return []client.Object{shared} }),
	)

	It("goes on under the next leader if the first is killed", func(ctx SpecContext) {
		leads := leader(ctx)
		mark := bed.Audit().Mark()
		rewriteConcurrently(ctx, "2", own...)
		Eventually(func() int { return countKickReads(namespace, "update", "kickrequests", mark) }).WithContext(ctx).
			WithPolling(pollInterval / 10).Should(BeNumerically(">=", 5))
		leads.Kill()
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, consumers...)
		expectRestarts(ctx, 1, consumers...)
	}, NodeTimeout(pollTimeout*2))
})

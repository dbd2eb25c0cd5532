//go:build cluster

package integration

import (
	"context"
	"sync"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

var _ = Describe("A Secret whose annotations change all the time", func() {
	It("is read about once a second, and restarts its consumer once for a change", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		mark := bed.Audit().Mark()

		// One field manager writes both content and annotations, so KICK must read the content to see a change.
		writing, stop := context.WithCancel(ctx)
		var writer sync.WaitGroup
		writer.Go(func() {
			defer GinkgoRecover()
			for i := 0; writing.Err() == nil; i++ {
				touch(ctx, i, secret(namespace, "db", "1"))
			}
		})
		defer writer.Wait()
		defer stop()
		about := func(user, verb string) []testbed.AuditEvent {
			events, err := bed.Audit().Events(testbed.AuditFilter{
				User: user, Verb: verb, Resource: "secrets", Namespace: namespace, Name: "db", From: mark,
			})
			Expect(err).NotTo(HaveOccurred())
			return events
		}
		Eventually(func() int { return len(about("", "patch")) }).WithContext(ctx).Should(BeNumerically(">=", 300))
		writes := about("", "patch")
		reads := about(kickUser, "get")
		lasted := writes[len(writes)-1].Time.Sub(writes[0].Time)
		Expect(len(reads)).To(BeNumerically("<=", 3+2*int(lasted/time.Second)), "%d writes in %s", len(writes), lasted)

		// An update could lose every race against the annotations.
		Expect(k8s.Patch(ctx, source, client.RawPatch(types.MergePatchType, []byte(`{"stringData":{"key":"2"}}`)))).To(Succeed())
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		Expect(revisions(ctx, w)).To(Equal(2))
	}, NodeTimeout(pollTimeout*2))
})

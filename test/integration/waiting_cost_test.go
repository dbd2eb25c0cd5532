//go:build cluster

package integration

import (
	"context"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

var _ = Describe("A request that waits at a closed window", func() {
	It("asks nothing of the API server, also when it is reconciled again", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		web := deployment(namespace, "web", envFromSecret("db"))
		adopted(ctx, namespace, source, web)
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { gateClosers[v1alpha1.ReasonOutsideSchedule](&p.Spec) })
		nextSecond()
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, web)

		calls := quietCalls(ctx, namespace)
		before := reconcileCount(ctx) // An edit of the policy reconciles its workloads again.
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Restart.MinInterval = lasts(time.Hour) })
		Eventually(reconcileCount).WithContext(ctx).Should(BeNumerically(">", before))
		Consistently(func() ([]testbed.AuditEvent, error) { return bed.Audit().Events(calls) }).
			WithContext(ctx).WithTimeout(50 * pollInterval).WithPolling(10 * pollInterval).Should(BeEmpty())
	}, NodeTimeout(pollTimeout*4))
})

// quietCalls waits until KICK has stopped calling the API server about a namespace. It returns a filter for all later calls, except for
// the status of policies.
func quietCalls(ctx context.Context, namespace string) testbed.AuditFilter {
	GinkgoHelper()
	calls := testbed.AuditFilter{User: kickUser, Match: func(e testbed.AuditEvent) bool {
		return e.Verb != "watch" && e.Resource != "kickpolicies" && isAboutNamespace(e, namespace)
	}}
	Eventually(func(g Gomega) { // until the last events are written
		calls.From = bed.Audit().Mark()
		g.Consistently(func() (int, error) { return bed.Audit().Count(calls) }).WithTimeout(30 * pollInterval).Should(BeZero())
	}).WithContext(ctx).WithTimeout(2 * pollTimeout).Should(Succeed())
	return calls
}

//go:build cluster

package integration

import (
	"context"
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// policyStalls waits until the policy of a namespace is, or is no longer, stalled because its GitOps tool is missing.
func policyStalls(ctx context.Context, namespace string, stalls bool) {
	GinkgoHelper()
	policy := selectAllPolicy(namespace)
	Eventually(func(g Gomega) {
		g.Expect(k8s.Get(ctx, client.ObjectKeyFromObject(policy), policy)).To(Succeed())
		stalled := meta.FindStatusCondition(policy.Status.Conditions, v1alpha1.ConditionStalled)
		g.Expect(stalled).NotTo(BeNil())
		g.Expect(string(stalled.Status)).To(Equal(map[bool]string{true: "True", false: "False"}[stalls]), stalled.Message)
		if stalls {
			g.Expect(stalled.Reason).To(Equal(v1alpha1.ReasonProviderUnavailable))
			g.Expect(stalled.Message).To(ContainSubstring("is not installed"))
		}
	}).WithContext(ctx).Should(Succeed())
}

var _ = Describe("KICK without the kinds of a GitOps tool", func() {
	It("stays healthy, names the missing kinds, and notices when they come and go", longSpec, func(ctx SpecContext) {
		removeGitOps(ctx, append(argoKinds, fluxKinds...)...)
		scaleKick(ctx, 0)
		scaleKick(ctx, 1)
		DeferCleanup(func(ctx SpecContext) { scaleKick(ctx, 2) }, NodeTimeout(pollTimeout))
		before := kickPods(kickNamespace)

		free := newNamespace(ctx)
		ungated := deployment(free, "web", envFromSecret("db"))
		db := secret(free, "db", "1")
		adopted(ctx, free, db, ungated)
		namespace := newNamespace(ctx)
		plane := newNamespace(ctx)
		s := gitOpsFixture{namespace: namespace, plane: plane, source: secret(namespace, "db", "1")}
		s.web = tracked(deployment(namespace, "web", envFromSecret("db")), "shop")
		create(ctx, s.source, s.web, gitOpsPolicy(namespace, v1alpha1.ProviderArgoCD))
		waitForRollouts(ctx, s.web)
		policyStalls(ctx, namespace, true)
		rewrite(ctx, db, "2")
		s.makeStale(ctx)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, ungated)
		waitForGitOpsReason(ctx, s.web, forOwner, v1alpha1.ReasonProviderUnavailable)

		auto := newNamespace(ctx)
		withoutOwner := deployment(auto, "web", envFromSecret("db"))
		changed := secret(auto, "db", "1")
		create(ctx, changed, withoutOwner)
		waitForRollouts(ctx, withoutOwner)
		nextSecond()
		rewrite(ctx, changed, "2")
		create(ctx, gitOpsPolicy(auto, v1alpha1.ProviderAuto))
		Expect(waitForGitOpsReason(ctx, withoutOwner, forOwner, v1alpha1.ReasonOwnerUnknown).Status.Gate.Message).To(
			And(ContainSubstring("ArgoCD is not installed"), ContainSubstring("Flux is not installed")))
		policyStalls(ctx, auto, false)

		installGitOps(ctx, argoKinds...)
		create(ctx, project(plane, "default"), application(plane, "shop", s.web))
		s.restartedOnce(ctx)
		policyStalls(ctx, namespace, false)

		removeGitOps(ctx, argoKinds...)
		policyStalls(ctx, namespace, true)
		nextSecond()
		rewrite(ctx, s.source, "3")
		waitForGitOpsReason(ctx, s.web, forOwner, v1alpha1.ReasonProviderUnavailable)
		after := kickPods(kickNamespace)
		Expect(after).To(Equal(before), "the manager was not restarted")
	}, NodeTimeout(pollTimeout*5))
})

// waiting is the number of requests in the spec about their cost.
const waiting = 100

var _ = Describe("Requests that wait for their owner", func() {
	It("ask nothing of the API server, and go on together when it is in sync", longSpec, func(ctx SpecContext) {
		installGitOps(ctx, append(argoKinds, fluxKinds...)...)
		namespace := newNamespace(ctx)
		plane := newNamespace(ctx)
		app := application(plane, "many")
		var workloads []*appsv1.Deployment
		resources := []any{}
		source := secret(namespace, "db", "1")
		create(ctx, source, project(plane, "default"))
		for i := range waiting {
			w := deployment(namespace, fmt.Sprintf("w%d", i), envFromSecret("db"))
			workloads = append(workloads, w)
			resources = append(resources, object{
				"group": "apps", "version": "v1", "kind": "Deployment", "namespace": namespace, "name": w.Name, "status": "Synced",
			})
			create(ctx, w)
		}
		for _, w := range workloads {
			waitForRollouts(ctx, w)
		}
		nextSecond()
		rewrite(ctx, source, "2")
		put(app, resources, "status", "resources")
		put(app, "OutOfSync", "status", "sync", "status")
		create(ctx, app, gitOpsPolicy(namespace, v1alpha1.ProviderArgoCD))
		inPhase := func(phase v1alpha1.Phase) func(Gomega) {
			return func(g Gomega) {
				count := 0
				for _, r := range requestsIn(ctx, namespace) {
					if r.Status.Phase == phase {
						count++
					}
				}
				g.Expect(count).To(Equal(waiting))
			}
		}
		Eventually(inPhase(forSync)).WithContext(ctx).WithTimeout(2 * pollTimeout).Should(Succeed())

		// A discovery names no namespace, and a paused Deployment of an earlier spec causes one too.
		isDiscovery := func(e testbed.AuditEvent) bool { return e.Resource == "" }
		costs := testbed.AuditFilter{User: kickUser, Match: func(e testbed.AuditEvent) bool {
			// Of earlier specs something may still be written: the counts of their policies, and how often an event repeated.
			here := e.Namespace == "" || isAboutNamespace(e, namespace) || isAboutNamespace(e, plane)
			periodic := e.Resource == "leases" || e.Resource == "validatingwebhookconfigurations"
			return here && !periodic && !isDiscovery(e) && e.Verb != "watch"
		}}
		settled(ctx, selectAllPolicy(namespace), waiting, 1)
		Eventually(func(g Gomega) { // until the last events are written
			costs.From = bed.Audit().Mark()
			g.Consistently(func() (int, error) { return bed.Audit().Count(costs) }).WithTimeout(70 * pollInterval).Should(BeZero())
		}).WithContext(ctx).WithTimeout(2 * pollTimeout).Should(Succeed())
		Consistently(func() ([]testbed.AuditEvent, error) { return bed.Audit().Events(costs) }).
			WithContext(ctx).WithTimeout(pollTimeout).WithPolling(10 * pollInterval).Should(BeEmpty())
		Expect(bed.Audit().Count(testbed.AuditFilter{User: kickUser, From: costs.From, Match: isDiscovery})).
			To(BeNumerically("<", waiting/4), "the requests do not each cause a discovery")

		change(ctx, app, withField("Synced", "status", "sync", "status"))
		Eventually(inPhase(v1alpha1.PhaseSucceeded)).WithContext(ctx).WithTimeout(2 * pollTimeout).Should(Succeed())
		expectRestarts(ctx, 1, workloads[0])
	}, NodeTimeout(pollTimeout*8))
})

func requestsIn(ctx context.Context, namespace string) []v1alpha1.KickRequest {
	GinkgoHelper()
	var list v1alpha1.KickRequestList
	Expect(k8s.List(ctx, &list, client.InNamespace(namespace))).To(Succeed())
	return list.Items
}

//go:build cluster

package integration

import (
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/argo"
	"github.com/kick-dev/kick/test/testbed"
)

// The specs share the CRD, because KICK needs up to half a minute to notice it. The last one takes it away.
var _ = Describe("An Argo Rollout", Ordered, ContinueOnFailure, func() {
	AfterAll(func(ctx SpecContext) { removeGitOps(ctx, "rollouts") }, NodeTimeout(pollTimeout))

	It("is restarted although its CRD came after the policy", func(ctx SpecContext) {
		removeGitOps(ctx, "rollouts")
		managers := kickPods(kickNamespace)
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		d := deployment(namespace, "web", envFromSecret("db"))
		create(ctx, source, argoRolloutPolicy(namespace))
		barrier(ctx, namespace)
		installGitOps(ctx, "rollouts")
		r := newFakeArgoRollout(ctx, argo.Like(d, 2), d)
		nextSecond()
		rewrite(ctx, source, "2") // KICK may not know the kind yet.
		r.restartsOnce(ctx)
		Expect(kickPods(kickNamespace)).To(ConsistOf(HaveField("PID", managers[0].PID), HaveField("PID", managers[1].PID)),
			"no replica was restarted")
	}, NodeTimeout(pollTimeout*3))

	Context("with the CRD", func() {
		BeforeEach(func(ctx SpecContext) { installGitOps(ctx, "rollouts") }, NodeTimeout(pollTimeout))
		itRestartsArgoRollouts()
		itBlocksArgoRollouts()
		itSoaksArgoRollouts()
		itTakesOverFromReloader()
		itSkipsTheReferencedDeployment()

		It("may lose its CRD in the middle of a restart", func(ctx SpecContext) {
			managers := kickPods(kickNamespace)
			r, source := adoptedArgoRollout(ctx, 2)
			rewrite(ctx, source, "2")
			r.due(ctx)
			removeGitOps(ctx, "rollouts")
			barrier(ctx, r.GetNamespace())
			kubectl(ctx, "wait", "--namespace", kickNamespace, "--for=condition=Ready", "pods", "--selector", kickSelector)
			Expect(kickPods(kickNamespace)).To(Equal(managers), "no replica was restarted")
		}, NodeTimeout(pollTimeout*3))
	})
})

func itRestartsArgoRollouts() {
	It("gets one restartAt that spares no older Pod, and succeeds only when the last of them is gone", func(ctx SpecContext) {
		r, source := adoptedArgoRollout(ctx, 2)
		before := r.DeepCopy()
		// On all but the slowest machines, the new Pod is from the second of the change.
		nextSecond()
		r.evict(ctx, r.pods(ctx)[0])
		old := r.pods(ctx)
		rewrite(ctx, source, "2")
		Expect(argo.Names(r.due(ctx))).To(Equal(argo.Names(old)))
		argo.Spec(before)["restartAt"] = argo.Spec(r.Rollout)["restartAt"]
		Expect(argo.Spec(r.Rollout)).To(Equal(argo.Spec(before)))

		r.evict(ctx, old[0])
		last := &old[1]
		label(ctx, last, testbed.LabelStopDelay, "1h")
		slowly := &policyv1.Eviction{DeleteOptions: metav1.NewDeleteOptions(3600)}
		Expect(k8s.SubResource("eviction").Create(ctx, last, slowly)).To(Succeed())
		r.setRestartedAt(ctx) // The real controller may say so with its last eviction, too.
		barrier(ctx, r.GetNamespace())
		Expect(existingRequest(ctx, r.Rollout).Status.Phase).To(Equal(v1alpha1.PhaseExecuting))
		Expect(k8s.Delete(ctx, last, client.GracePeriodSeconds(0))).To(Succeed())
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, r.Rollout)
		Expect(r.written()).To(ConsistOf("patch rollouts/web"))
	}, NodeTimeout(pollTimeout*3))

	It("is protected from Argo's restart command, but not from the updates of its controller", func(ctx SpecContext) {
		r, source := adoptedArgoRollout(ctx, 2)
		restartAt := func(at time.Time) client.Patch {
			return client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"restartAt":%q}}`, at.Format(time.RFC3339)))
		}
		Eventually(func() error {
			return k8s.Patch(ctx, r.DeepCopy(), restartAt(time.Now().UTC()), client.DryRunAll)
		}).WithContext(ctx).MustPassRepeatedly(4).Should(MatchError(ContainSubstring("kubectl kick restart rollout/web")))
		rewrite(ctx, source, "2")
		r.restartsOnce(ctx)

		refresh(ctx, r.Rollout)
		r.SetAnnotations(map[string]string{"rollout.argoproj.io/revision": "1"})
		Expect(k8s.Update(ctx, r.Rollout)).To(Succeed())
		written, err := time.Parse(time.RFC3339, argo.Spec(r.Rollout)["restartAt"].(string))
		Expect(err).NotTo(HaveOccurred())
		Expect(k8s.Patch(ctx, r.Rollout, restartAt(written.In(time.FixedZone("", 7200))))).To(Succeed(), "the same instant")
	}, NodeTimeout(pollTimeout*3))
}

func itBlocksArgoRollouts() {
	It("with one Pod waits until the policy accepts downtime", func(ctx SpecContext) {
		r, source := adoptedArgoRollout(ctx, 1)
		rewrite(ctx, source, "2")
		Expect(blocked(ctx, v1alpha1.ReasonDowntime, r.Rollout).Status.Gate.Message).To(
			And(ContainSubstring("downtime"), ContainSubstring("Accept")))
		Expect(r.written()).To(BeEmpty())
		change(ctx, selectAllPolicy(r.GetNamespace()), func(p *v1alpha1.KickPolicy) { p.Spec.Restart.Downtime = v1alpha1.DowntimeAccept })
		r.restartsOnce(ctx)
	}, NodeTimeout(pollTimeout*3))

	It("waits while two PodDisruptionBudgets select its Pods, or one that never allows a disruption", func(ctx SpecContext) {
		r, source := adoptedArgoRollout(ctx, 2)
		budget := func(name string, minAvailable int32) *policyv1.PodDisruptionBudget {
			return &policyv1.PodDisruptionBudget{
				ObjectMeta: metadata(r.GetNamespace(), name),
				Spec:       policyv1.PodDisruptionBudgetSpec{Selector: selecting("web"), MinAvailable: new(intstr.FromInt32(minAvailable))},
			}
		}
		held := func() string { return blocked(ctx, v1alpha1.ReasonEvictionBlocked, r.Rollout).Status.Gate.Message }
		kept := budget("budget-one", 1)
		second := budget("budget-two", 1)
		create(ctx, kept, second)
		barrier(ctx, r.GetNamespace())
		rewrite(ctx, source, "2")
		Expect(held()).To(And(ContainSubstring("budget-one"), ContainSubstring("budget-two")))

		change(ctx, kept, func(b *policyv1.PodDisruptionBudget) { b.Spec.MinAvailable = new(intstr.FromInt32(2)) })
		Expect(k8s.Delete(ctx, second)).To(Succeed())
		Eventually(held).WithContext(ctx).Should(And(ContainSubstring("budget-one"), Not(ContainSubstring("budget-two"))))
		Expect(r.written()).To(BeEmpty())
		report(ctx, r.Rollout, withField([]any{object{
			"type": "InvalidSpec", "status": "True", "reason": "InvalidSpec", "message": "a step has no weight",
			"lastTransitionTime": "2026-08-06T12:00:00Z", "lastUpdateTime": "2026-08-06T12:00:00Z",
		}}, "status", "conditions"))
		Eventually(held).WithContext(ctx).Should(ContainSubstring("fix the Rollout's spec"))
		Expect(k8s.Delete(ctx, kept)).To(Succeed())
		report(ctx, r.Rollout, withField(nil, "status", "conditions"))
		r.restartsOnce(ctx)
	}, NodeTimeout(pollTimeout*3))
}

func itSkipsTheReferencedDeployment() {
	It("with a workloadRef is restarted in place of its Deployment", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		d := deployment(namespace, "web", envFromSecret("db"))
		d.Spec.Replicas = new(int32(0))
		create(ctx, source, d)
		r := newFakeArgoRollout(ctx, argo.Referring(d, 2), d)
		create(ctx, argoRolloutPolicy(namespace))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, d) // A Rollout whose Pods are seconds younger than the Secret gets no request.
		rewrite(ctx, source, "2")
		keepsWaiting(ctx, waitOn(d), "restarting|Executing")
		r.restartsOnce(ctx)
		waitSucceeds(ctx, d)
		Expect(argo.Spec(r.Rollout)).NotTo(HaveKey("template"))
	}, NodeTimeout(pollTimeout*3))

	It("with a workloadRef needs attention while its Deployment has stale Pods", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		d := deployment(namespace, "web", envFromSecret("db"))
		create(ctx, source, d)
		waitForRollouts(ctx, d)
		r := newFakeArgoRollout(ctx, argo.Referring(d, 2), d)
		create(ctx, argoRolloutPolicy(namespace))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, r.Rollout, d)
		strict := []string{"wait", "rollout/web", "-n", namespace, "--strict"}
		pluginOutput(ctx, strict...)
		nextSecond()
		rewrite(ctx, source, "2")
		r.restartsOnce(ctx)
		remedy := ContainSubstring("kubectl scale deployment/web -n " + namespace + " --replicas=0")
		waitForMessage(ctx, d, v1alpha1.PhaseWaitingForRollout, "stale Pods of its own")
		Expect(waitFails(ctx, r.Rollout, "--strict")).To(ContainSubstring("kubectl kick explain rollout/web"))
		Expect(waitFails(ctx, d)).To(ContainSubstring("kubectl kick explain deployment/web"))
		Expect(explanationOf(ctx, r.Rollout)).To(remedy)
		Expect(explanationOf(ctx, d)).To(And(remedy, ContainSubstring("is stalled (OwnPodsStale)")))
		Expect(pluginOutput(ctx, "status", "-n", namespace)).To(ContainSubstring(v1alpha1.ReasonOwnPodsStale))

		change(ctx, d, func(d *appsv1.Deployment) { d.Spec.Replicas = new(int32(0)) })
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, d)
		Eventually(func() error { _, _, err := kick(ctx, strict...); return err }).WithContext(ctx).Should(Succeed())
	}, NodeTimeout(pollTimeout*3))

	It("is left alone by a policy that names no kinds, and so is the Deployment of its workloadRef", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		d := deployment(namespace, "web", envFromSecret("db"))
		own := deployment(namespace, "own", envFromSecret("db"))
		d.Spec.Replicas = new(int32(2))
		create(ctx, source, d)
		referring := newFakeArgoRollout(ctx, argo.Referring(d, 2), d)
		plain := newFakeArgoRollout(ctx, argo.Like(own, 2), own)
		create(ctx, selectAllPolicy(namespace))
		pointsToTheRollout := func(g Gomega) {
			found, err := requestOf(ctx, d)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(found.Status.Phase).To(Equal(v1alpha1.PhaseNoLongerRequired))
			g.Expect(conditionOf(found, v1alpha1.ConditionReady)).To(And(
				HaveField("Reason", v1alpha1.ReasonTemplateOnly), HaveField("Message", MatchRegexp(`(?i)rollout.web`))))
		}
		Eventually(pointsToTheRollout).WithContext(ctx).Should(Succeed())
		rewrite(ctx, source, "2")
		waitForMessage(ctx, d, v1alpha1.PhaseWaitingForRollout, "rollout/web")
		Expect(waitFails(ctx, d, "--timeout", pollTimeout.String())).To(MatchRegexp(`(?i)rollout.web`))
		Expect(referring.written()).To(BeEmpty())
		_, err := requestOf(ctx, plain.Rollout)
		Expect(err).To(Satisfy(apierrors.IsNotFound))

		By("following the advice of the Deployment's request")
		waitForMessage(ctx, d, v1alpha1.PhaseWaitingForRollout, "somebody has to replace those Pods")
		nextSecond()
		for _, pod := range podsOf(ctx, d) {
			if pod.Labels[argo.HashLabel] == "" {
				Expect(k8s.Delete(ctx, &pod)).To(Succeed())
			}
		}
		waitForMessage(ctx, d, v1alpha1.PhaseNoLongerRequired, "discovery.kinds has to list Rollout")
		Expect(k8s.Delete(ctx, plain.Rollout)).To(Succeed()) // It could become the canary, and nothing would complete its restart.
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec = argoRolloutPolicy(namespace).Spec })
		waitForPhase(ctx, v1alpha1.PhaseExecuting, referring.Rollout)
	}, NodeTimeout(pollTimeout*3))
}

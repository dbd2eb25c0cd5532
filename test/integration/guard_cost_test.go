//go:build cluster

package integration

import (
	"context"
	"fmt"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// guardCalls counts, by the API server's own metrics, how often it has called the guard and redirect webhooks.
func guardCalls(ctx context.Context) int {
	GinkgoHelper()
	text := kubectl(ctx, "get", "--raw", "/metrics")
	return total(text, `apiserver_admission_webhook_request_total\{[^}]*name="(?:guard|rollback|redirect).kick.dev"[^}]*\}`)
}

// guardAnswers counts, by KICK's metrics, how often its replicas have answered a call of the guard webhook.
func guardAnswers(ctx context.Context) int {
	GinkgoHelper()
	answers := 0
	running := kickPods(kickNamespace)
	for _, pod := range running {
		answers += total(scrape(ctx, pod), `kick_admission_total\{[^}]*webhook="guard.kick.dev"[^}]*\}`)
	}
	return answers
}

// scaled scales a Deployment the given number of times, alternating between the scale subresource and the object, and returns how long that
// took.
func scaled(ctx context.Context, w client.Object, times int) string {
	GinkgoHelper()
	var took []time.Duration
	for i := range times {
		patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec": {"replicas": %d}}`, i%3))
		began := time.Now()
		if i%2 == 0 {
			Expect(k8s.Patch(ctx, copyOf(w), patch)).To(Succeed())
		} else {
			Expect(k8s.SubResource("scale").Patch(ctx, copyOf(w), patch)).To(Succeed())
		}
		took = append(took, time.Since(began))
	}
	slices.Sort(took)
	return fmt.Sprintf("median %s, slowest %s", took[len(took)/2], took[len(took)-1])
}

// removeLivenessProbe lets KICK's replicas hang without being restarted, until the spec ends.
func removeLivenessProbe(ctx context.Context) {
	GinkgoHelper()
	DeferCleanup(func(ctx SpecContext) {
		configureKick(ctx, "replicas=2")
		manager := &appsv1.Deployment{ObjectMeta: metadata(kickNamespace, release)}
		refresh(ctx, manager)
		Expect(manager.Spec.Template.Spec.Containers[0].LivenessProbe).NotTo(BeNil(), "any upgrade should restore the probe")
	})
	kubectl(ctx, "patch", "deployment", release, "--namespace", kickNamespace, "--type=json",
		`--patch=[{"op": "remove", "path": "/spec/template/spec/containers/0/livenessProbe"}]`)
	kubectl(ctx, "rollout", "status", "deployment", release, "--namespace", kickNamespace)
	Eventually(func() int { return len(kickPods(kickNamespace)) }).WithContext(ctx).Should(Equal(2))
}

var _ = Describe("The guard webhook", func() {
	It("is not asked about anything but restarts", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web")
		create(ctx, selectAllPolicy(namespace), w)
		applyGuardPolicy(ctx, w)
		asked := guardCalls(ctx)
		answered := guardAnswers(ctx)
		Expect(answered).To(BeNumerically(">", 0))
		scaled(ctx, w, shortOrFull(20, 1000))
		makeOrdinaryWrites(ctx, k8s, w)
		makeOrdinaryWrites(ctx, as("system:kube-controller-manager"), w)
		makeOrdinaryWrites(ctx, as(nonExemptUser), w)
		Expect(guardCalls(ctx)).To(Equal(asked))
		Expect(guardAnswers(ctx)).To(Equal(answered))
		Expect(k8s.Patch(ctx, copyOf(w), restartPatch("x"))).NotTo(Succeed())
		Eventually(guardCalls).WithContext(ctx).Should(Equal(asked + 2))
		Expect(guardAnswers(ctx)).To(Equal(answered + 1))
	}, NodeTimeout(pollTimeout*3))

	It("does not block scaling while it hangs", longSpec, func(ctx SpecContext) {
		restoreWebhookTimeouts(ctx)
		removeLivenessProbe(ctx)
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web")
		create(ctx, selectAllPolicy(namespace), w)
		applyGuardPolicy(ctx, w)
		asked := guardCalls(ctx)
		answering := scaled(ctx, w, shortOrFull(200, 1000))
		running := kickPods(kickNamespace)
		for _, process := range running {
			Expect(process.Pause()).To(Succeed())
			DeferCleanup(func() { _ = process.Resume() })
		}
		hanging := scaled(ctx, w, shortOrFull(200, 1000))
		Expect(guardCalls(ctx)).To(Equal(asked))
		Expect(k8s.Patch(ctx, copyOf(w), restartPatch("x"), client.DryRunAll)).To(Succeed(), "a guard that hangs keeps nobody out")
		Eventually(guardCalls).WithContext(ctx).Should(Equal(asked + 2))
		AddReportEntry("to scale while it answers", answering)
		AddReportEntry("to scale while it hangs", hanging)
		for _, process := range running {
			_ = process.Resume()
		}
		applyGuardPolicy(ctx, w)
	}, NodeTimeout(pollTimeout*3))
})

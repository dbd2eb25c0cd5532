//go:build cluster

package integration

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// manifest writes an object to a file for kubectl.
func manifest(object client.Object) string {
	GinkgoHelper()
	gvk, err := k8s.GroupVersionKindFor(object)
	Expect(err).NotTo(HaveOccurred())
	object.GetObjectKind().SetGroupVersionKind(gvk)
	text, err := yaml.Marshal(object)
	Expect(err).NotTo(HaveOccurred())
	return rawManifest(string(text))
}

func ownedBy(w *appsv1.Deployment) []metav1.OwnerReference {
	return []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "Deployment", Name: w.Name, UID: w.UID}}
}

// nextSecond waits for the next second. The API server's timestamps have whole seconds, so the next write then has a later timestamp.
func nextSecond() { awaitSecondAfter(time.Now()) }

func awaitSecondAfter(at time.Time) {
	next := at.Truncate(time.Second).Add(time.Second)
	Eventually(time.Now).WithPolling(10 * time.Millisecond).Should(BeTemporally(">=", next))
}

var _ = Describe("Adopting a running cluster", func() {
	It("restarts nothing that is fresh and each stale workload once", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		freshSource := secret(namespace, "fresh", "1")
		staleSource := secret(namespace, "stale", "1")
		fresh := []client.Object{
			deployment(namespace, "fresh-d", envFromSecret("fresh")),
			statefulSet(namespace, "fresh-s", envFromSecret("fresh")),
			daemonSet(namespace, "fresh-l", envFromSecret("fresh")),
		}
		stale := []client.Object{
			deployment(namespace, "stale-d", envFromSecret("stale")),
			statefulSet(namespace, "stale-s", envFromSecret("stale")),
			daemonSet(namespace, "stale-l", envFromSecret("stale")),
		}
		create(ctx, freshSource, staleSource)
		create(ctx, append(fresh, stale...)...)
		waitForRollouts(ctx, fresh...)
		waitForRollouts(ctx, stale...)
		nextSecond()
		rewrite(ctx, staleSource, "2")
		kubectl(ctx, "annotate", "secret", "fresh", "--namespace", namespace, "touched=yes")

		create(ctx, selectAllPolicy(namespace))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, fresh...)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, stale...)
		barrier(ctx, namespace)
		expectRestarts(ctx, 0, fresh...)
		expectRestarts(ctx, 1, stale...)
	}, NodeTimeout(pollTimeout*2))

	It("finds the stale workload of a source that was observed before for another", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "shared", "1")
		known := deployment(namespace, "known", envFromSecret("shared"))
		unknown := deployment(namespace, "unknown", envFromSecret("shared"))
		policy := selectAllPolicy(namespace)
		policy.Spec.Discovery.WorkloadSelector = metav1.LabelSelector{MatchLabels: map[string]string{"app": "known"}}
		create(ctx, source, known, unknown)
		waitForRollouts(ctx, known, unknown)
		create(ctx, policy)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, known)
		nextSecond()
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, known)
		expectRestarts(ctx, 0, unknown)

		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Discovery.WorkloadSelector = metav1.LabelSelector{} })
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, unknown)
		barrier(ctx, namespace)
		expectRestarts(ctx, 1, known, unknown)
	}, NodeTimeout(pollTimeout*2))

	It("makes no request for a workload that came after its sources were observed (I8)", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		first := deployment(namespace, "first", envFromSecret("db"))
		adopted(ctx, namespace, source, first)
		nextSecond()
		second := deployment(namespace, "second", envFromSecret("db"))
		create(ctx, second)
		waitForRollouts(ctx, second)
		barrier(ctx, namespace)
		_, err := requestOf(ctx, second)
		Expect(err).To(HaveOccurred())
		Expect(client.IgnoreNotFound(err)).To(Succeed())
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("A restart", func() {
	It("is followed by one more for a change that came during its rollout", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := statefulSet(namespace, "web", envFromSecret("db"), podLabel(testbed.LabelStartDelay, "2s"))
		w.Spec.Replicas = ptr.To[int32](2)
		adopted(ctx, namespace, source, w)
		rewrite(ctx, source, "2")
		// web-1 restarts first. Once it runs it has read the second value, so it lacks the third.
		Eventually(func(g Gomega) {
			first := &corev1.Pod{}
			g.Expect(k8s.Get(ctx, client.ObjectKey{Namespace: namespace, Name: "web-1"}, first)).To(Succeed())
			g.Expect(first.Annotations).To(HaveKey(v1alpha1.RestartedAtAnnotation))
			g.Expect(first.Status.Phase).To(Equal(corev1.PodRunning))
		}).WithContext(ctx).Should(Succeed())
		nextSecond()
		rewrite(ctx, source, "3")
		Eventually(func() int { return revisions(ctx, w) }).WithContext(ctx).Should(Equal(3))
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		barrier(ctx, namespace)
		expectRestarts(ctx, 2, w)
	}, NodeTimeout(pollTimeout*2))

	It("is not followed by another for a change that came before its Pods were scheduled", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"), unschedulable)
		create(ctx, source, w)
		schedulePods(ctx, w)
		adopted(ctx, namespace)
		nextSecond()
		rewrite(ctx, source, "2")
		Eventually(func() int { return revisions(ctx, w) }).WithContext(ctx).Should(Equal(2))
		rewrite(ctx, source, "3")
		barrier(ctx, namespace)
		nextSecond()
		schedulePods(ctx, w)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		barrier(ctx, namespace)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))

	It("whose new Pod never gets ready fails, and a later change is still delivered", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"), podLabel(testbed.LabelNeverReady, "true"))
		w.Spec.ProgressDeadlineSeconds = ptr.To[int32](5)
		w.Spec.MinReadySeconds = 0
		create(ctx, source, w)
		finishRollouts(ctx, w)
		create(ctx, selectAllPolicy(namespace))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)

		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseFailed, w)
		found := existingRequest(ctx, w)
		ready := meta.FindStatusCondition(found.Status.Conditions, v1alpha1.ConditionReady)
		Expect(ready.Reason).To(Equal(v1alpha1.ReasonRolloutFailed))
		Expect(meta.IsStatusConditionTrue(found.Status.Conditions, v1alpha1.ConditionStalled)).To(BeTrue())

		rewrite(ctx, source, "3")
		Eventually(func() int { return revisions(ctx, w) }).WithContext(ctx).Should(Equal(3))
		finishRollouts(ctx, w)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
	}, NodeTimeout(pollTimeout*2))

	It("leaves an event on the workload", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		Eventually(func() (string, error) {
			return bed.Kubectl(ctx, "describe", "deployment", "web", "--namespace", namespace)
		}).WithContext(ctx).Should(And(ContainSubstring("Kicked"), ContainSubstring("because of a change to secret/db"),
			ContainSubstring("KickSucceeded")))
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("The manager", func() {
	It("does nothing at all when it is restarted or killed and nothing has changed", longSpec, func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		var objects, workloads []client.Object
		for i := range shortOrFull(20, 100) {
			name := fmt.Sprintf("web-%d", i)
			w := deployment(namespace, name, envFromSecret(name))
			objects = append(objects, secret(namespace, name, "1"), w)
			workloads = append(workloads, w)
		}
		create(ctx, objects...)
		waitForRollouts(ctx, workloads...)
		create(ctx, selectAllPolicy(namespace))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, workloads...)
		settled(ctx, selectAllPolicy(namespace), int32(len(workloads)), int32(len(workloads)))

		mark := bed.Audit().Mark()
		other := newNamespace(ctx)
		create(ctx, selectAllPolicy(other))
		for range shortOrFull(1, 5) {
			running := kickPods(kickNamespace)
			for _, process := range running {
				process.Kill()
			}
			scaleKick(ctx, 2)
			barrier(ctx, other)
			scaleKick(ctx, 0)
			scaleKick(ctx, 2)
			barrier(ctx, other)
		}
		Expect(kickWrites(namespace, mark)).To(BeEmpty())
		expectRestarts(ctx, 0, workloads...)
	}, NodeTimeout(15*time.Minute))

	It("restarts once for the changes made while it was down", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		changed := secret(namespace, "changed", "1")
		replaced := secret(namespace, "replaced", "1")
		rolled := secret(namespace, "rolled", "1")
		ofChanged := deployment(namespace, "of-changed", envFromSecret("changed"))
		ofReplaced := deployment(namespace, "of-replaced", envFromSecret("replaced"))
		ofMissing := deployment(namespace, "of-missing", optionalSecret("missing"))
		ofRolled := deployment(namespace, "of-rolled", envFromSecret("rolled"))
		reverted := secret(namespace, "reverted", "1")
		ofReverted := deployment(namespace, "of-reverted", envFromSecret("reverted"))
		adopted(ctx, namespace, changed, replaced, rolled, reverted, ofChanged, ofReplaced, ofMissing, ofRolled, ofReverted)

		scaleKick(ctx, 0)
		nextSecond()
		rewrite(ctx, changed, "2")
		Expect(k8s.Delete(ctx, replaced)).To(Succeed())
		create(ctx, secret(namespace, "replaced", "2"), secret(namespace, "missing", "1"))
		rewrite(ctx, rolled, "2")
		rewrite(ctx, reverted, "2")
		nextSecond()
		scale(ctx, ofReverted, 3)
		change(ctx, ofRolled, func(d *appsv1.Deployment) { d.Spec.Template.Labels["rolled"] = "natively" })
		waitForRollouts(ctx, ofRolled, ofReverted)
		rewrite(ctx, reverted, "1")
		scaleKick(ctx, 2)

		waitForPhase(ctx, v1alpha1.PhaseSucceeded, ofChanged, ofReplaced, ofMissing, ofReverted)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, ofRolled)
		barrier(ctx, namespace)
		expectRestarts(ctx, 1, ofChanged, ofReplaced, ofMissing, ofReverted)
		Expect(revisions(ctx, ofRolled)).To(Equal(2), "the native rollout, and no restart")
	}, NodeTimeout(pollTimeout*4))
})

// rawManifest writes YAML to a file for kubectl.
func rawManifest(text string) string {
	GinkgoHelper()
	path := filepath.Join(GinkgoT().TempDir(), "manifest.yaml")
	Expect(os.WriteFile(path, []byte(text), 0o600)).To(Succeed())
	return path
}

//go:build cluster

package rollouts

import (
	"slices"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/argo"
	"github.com/kick-dev/kick/test/testbed"
)

// The Rollout of most scenarios, and the one write that restarts it.
const (
	web        = "rollout/web"
	restartWeb = "patch rollouts/web"
)

func (s *scenario) pods(owner client.Object) []corev1.Pod {
	s.t.Helper()
	pods, err := argo.Pods(s.t.Context(), k8s, owner)
	s.Expect(err).NotTo(HaveOccurred())
	return pods
}

// serving waits until a workload has that many Pods and all of them serve.
func (s *scenario) serving(owner client.Object, count int) (pods []corev1.Pod) {
	s.t.Helper()
	s.Eventually(func(g Gomega) {
		pods = s.pods(owner)
		g.Expect(argo.Names(pods)).To(HaveLen(count))
		g.Expect(slices.DeleteFunc(slices.Clone(pods), argo.Serves)).To(BeEmpty())
	}).Should(Succeed())
	return pods
}

// status waits until a field of a Rollout's status has a value.
func (s *scenario) status(r *argo.Rollout, field string, value any) {
	s.t.Helper()
	s.Eventually(func() (any, error) {
		err := s.refresh(r)
		return argo.Field(r, "status", field), err
	}).Should(Equal(value), "status.%s", field)
}

// running creates a Rollout and waits until it is healthy.
func (s *scenario) running(r *argo.Rollout) []corev1.Pod {
	s.t.Helper()
	s.create(r)
	s.status(r, "phase", "Healthy")
	return s.serving(r, int(argo.Spec(r)["replicas"].(int64)))
}

// adopt creates a policy, and waits until KICK has found the Rollout web fresh.
func (s *scenario) adopt(policy *v1alpha1.KickPolicy) {
	s.t.Helper()
	s.create(policy)
	s.waitForPhase(web, v1alpha1.PhaseNoLongerRequired, v1alpha1.ReasonAlreadyFresh)
}

// adoptedWeb is the Rollout web, which reads db and is managed, with its Pods.
func (s *scenario) adoptedWeb(replicas int64) (*argo.Rollout, []corev1.Pod) {
	s.t.Helper()
	r := argo.Like(s.deployment("web", "db"), replicas)
	pods := s.running(r)
	s.adopt(s.policy())
	return r, pods
}

// pausedRelease gives a Rollout of four Pods a new template that reads a Secret. It returns the Pods at the pause.
func (s *scenario) pausedRelease(r *argo.Rollout, source string) []corev1.Pod {
	s.t.Helper()
	s.patch(r, `{"spec":{"template":{"spec":{"containers":[{"name":"app","image":"next","envFrom":[{"secretRef":{"name":%q}}]}]}}}}`, source)
	s.status(r, "phase", "Paused")
	return s.serving(r, 4)
}

// abort does what kubectl argo rollouts abort does, and returns the Pods once only stable ones are left.
func (s *scenario) abort(r *argo.Rollout) []corev1.Pod {
	s.t.Helper()
	s.Expect(k8s.Status().Patch(s.t.Context(), r, merge(`{"status":{"abort":true}}`))).To(Succeed())
	s.Eventually(func() []corev1.Pod { return s.pods(r) }).Should(And(HaveLen(4), HaveEach(HaveField("Spec.Containers",
		ConsistOf(HaveField("Image", "app"))))))
	return s.serving(r, 4)
}

// holdPods makes the Pods of a Deployment wait until the test lets them start.
func holdPods(d *appsv1.Deployment) *appsv1.Deployment {
	d.Spec.Template.Annotations[testbed.LabelHold] = "true"
	return d
}

func (s *scenario) startHeld(owner client.Object) {
	s.t.Helper()
	for _, pod := range s.pods(owner) {
		if pod.Annotations[testbed.LabelHold] != "" {
			start := merge(`{"metadata":{"annotations":{%q:null}}}`, testbed.LabelHold)
			s.Expect(client.IgnoreNotFound(k8s.Patch(s.t.Context(), &pod, start))).To(Succeed())
		}
	}
}

// started lets the first Pods of a workload start, and returns them when they serve.
func (s *scenario) started(owner client.Object, count int) []corev1.Pod {
	s.t.Helper()
	s.Eventually(func() []corev1.Pod { return s.pods(owner) }).Should(HaveLen(count))
	s.startHeld(owner)
	return s.serving(owner, count)
}

// succeedsAsPodsStart lets each held Pod of a workload start, until its request has succeeded.
func (s *scenario) succeedsAsPodsStart(workload string, owner client.Object) {
	s.t.Helper()
	s.Eventually(func() (v1alpha1.Phase, error) {
		s.startHeld(owner)
		found, err := s.request(workload)
		return found.Status.Phase, err
	}).Should(Equal(v1alpha1.PhaseSucceeded))
}

func (s *scenario) evicted() []string {
	s.t.Helper()
	names, err := argo.Evicted(bed.Audit(), s.namespace)
	s.Expect(err).NotTo(HaveOccurred())
	return names
}

// replaced checks that as many Pods serve as before, and that none of the old ones is left. It does not wait.
func (s *scenario) replaced(r *argo.Rollout, old []corev1.Pod) {
	s.t.Helper()
	pods := s.pods(r)
	s.Expect(argo.Names(pods)).To(HaveLen(len(old)))
	for _, pod := range pods {
		s.Expect(old).NotTo(ContainElement(HaveField("UID", pod.UID)), "%s is an old Pod", pod.Name)
		s.Expect(argo.Serves(pod)).To(BeTrue(), "%s does not serve", pod.Name)
	}
}

// restartsOnce waits until KICK reports success, and checks at once that the Pods agree: one write has evicted each Pod once.
func (s *scenario) restartsOnce(r *argo.Rollout, old []corev1.Pod) {
	s.t.Helper()
	s.waitForPhase(web, v1alpha1.PhaseSucceeded, "")
	s.replaced(r, old)
	s.barrier()
	s.Expect(s.evicted()).To(ConsistOf(argo.Names(old)))
	s.Expect(s.writes()).To(ConsistOf(restartWeb))
}

// untouched checks that KICK writes nothing, and that the Pods stay.
func (s *scenario) untouched(owner client.Object, pods []corev1.Pod) {
	s.t.Helper()
	s.barrier()
	s.Expect(s.writes()).To(BeEmpty())
	s.Expect(argo.Names(s.pods(owner))).To(Equal(argo.Names(pods)))
}

// release is all that a restart must leave as it is.
func (s *scenario) release(r *argo.Rollout) argo.Fields {
	s.t.Helper()
	s.Expect(s.refresh(r)).To(Succeed())
	sets, err := argo.ReplicaSets(s.t.Context(), k8s, r)
	s.Expect(err).NotTo(HaveOccurred())
	return argo.Fields{
		"ReplicaSets": len(sets), "revision": r.GetAnnotations()["rollout.argoproj.io/revision"],
		"template": argo.Field(r, "spec", "template"), "step": argo.Field(r, "status", "currentStepIndex"),
		"stable": argo.Field(r, "status", "stableRS"), "current": argo.Field(r, "status", "currentPodHash"),
		"aborted": argo.Field(r, "status", "abort"), "pauses": argo.Field(r, "status", "pauseConditions"),
	}
}

//go:build cluster

package rollouts

import (
	"slices"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/argo"
	"github.com/kick-dev/kick/test/testbed"
)

func TestArgoReplacesEachPodOnceWithoutARelease(t *testing.T) {
	s := newScenario(t)
	r, old := s.adoptedWeb(4)
	before := s.release(r)
	s.rewrite("db")
	s.restartsOnce(r, old)
	s.Expect(s.release(r)).To(Equal(before))
}

// The scenario runs alone, because a Pod has to start and the Secret to change within one second.
func TestArgoReplacesAPodFromTheSecondOfTheChange(t *testing.T) {
	s := newSerialScenario(t)
	d := s.deployment("web", "db")
	d.Spec.Template.Annotations = nil
	r := argo.Like(d, 1)
	s.running(r)
	policy := s.policy()
	policy.Spec.Restart.Downtime = v1alpha1.DowntimeAccept
	s.adopt(policy)
	s.SetDefaultEventuallyPollingInterval(20 * time.Millisecond)
	for range 20 {
		first := s.serving(r, 1)[0]
		nextSecond()
		s.Expect(k8s.Delete(t.Context(), &first, client.GracePeriodSeconds(0))).To(Succeed())
		young := s.serving(r, 1)
		changed := s.rewrite("db")
		s.waitSucceeds(web)
		s.replaced(r, young)
		if young[0].CreationTimestamp.Time.Equal(changed) {
			return
		}
	}
	t.Fatal("this machine is too slow to start a Pod in the second of a change")
}

func TestArgoRestartsStableAndCanaryPodsAtAPause(t *testing.T) {
	s := newScenario(t)
	r, _ := s.adoptedWeb(4)
	old := s.pausedRelease(r, "db")
	before := s.release(r)
	s.rewriteAfterRelease("db")
	s.restartsOnce(r, old)
	s.Expect(s.release(r)).To(Equal(before))
	s.status(r, "phase", "Paused")
}

func TestArgoRestartsAnAbortedRolloutForASourceOfItsStablePods(t *testing.T) {
	s := newScenario(t)
	r, _ := s.adoptedWeb(4)
	s.create(s.secret("next"))
	s.pausedRelease(r, "next")
	old := s.abort(r)
	s.status(r, "phase", "Degraded")
	before := s.release(r)
	s.rewriteAfterRelease("db")
	s.restartsOnce(r, old)
	s.Expect(s.release(r)).To(And(Equal(before), HaveKeyWithValue("aborted", true)))
}

func TestArgoWaitsForAReleaseThatMoves(t *testing.T) {
	s := newScenario(t)
	r, old := s.adoptedWeb(4)
	s.patch(r, `{"spec":{"template":{"metadata":{"annotations":{%q:"true"}}}}}`, testbed.LabelHold)
	s.Eventually(func() []corev1.Pod { return s.pods(r) }).Should(ContainElement(HaveField("Annotations", HaveKey(testbed.LabelHold))))
	s.rewriteAfterRelease("db")
	s.waitForPhase(web, v1alpha1.PhaseWaitingForRollout, "")
	s.barrier()
	s.Expect(s.writes()).To(BeEmpty())

	s.succeedsAsPodsStart(web, r)
	s.replaced(r, old)
	s.Expect(s.writes()).To(ConsistOf(restartWeb))
	s.status(r, "phase", "Paused")
}

func TestArgoBlueGreenIsNotDoneWhileAnOldPodShutsDown(t *testing.T) {
	s := newScenario(t)
	d := s.deployment("web", "db")
	d.Spec.Template.Spec.TerminationGracePeriodSeconds = ptr.To[int64](3600)
	r := argo.Like(d, 2)
	argo.Spec(r)["strategy"] = argo.Fields{"blueGreen": argo.Fields{"activeService": "web"}}
	s.create(&corev1.Service{ObjectMeta: s.named("web"), Spec: corev1.ServiceSpec{Selector: d.Labels, Ports: []corev1.ServicePort{{Port: 80}}}})
	old := s.running(r)
	s.adopt(s.policy())
	last := old[len(old)-1] // The controller evicts by name.
	s.patch(&last, `{"metadata":{"annotations":{%q:"1h"}}}`, testbed.LabelStopDelay)
	s.rewrite("db")
	s.Eventually(s.evicted).Should(HaveLen(2))
	s.Expect(s.refresh(r)).To(Succeed())
	s.status(r, "restartedAt", argo.Field(r, "spec", "restartAt"))
	s.Eventually(func() []corev1.Pod { return slices.DeleteFunc(s.pods(r), argo.Serves) }).Should(ConsistOf(HaveField("UID", last.UID)))
	s.status(r, "phase", "Healthy")
	s.keepsWaiting(web, "old Pods? to .*shut")
	s.barrier()
	s.Expect(s.request(web)).To(HaveField("Status.Phase", v1alpha1.PhaseExecuting))

	s.Expect(k8s.Delete(t.Context(), &last, client.GracePeriodSeconds(0))).To(Succeed())
	s.restartsOnce(r, old)
}

func TestArgoFailsWhileTheFirstNewPodCrashes(t *testing.T) {
	s := newScenario(t)
	r := argo.Like(holdPods(s.deployment("web", "db")), 4)
	s.create(r)
	old := s.started(r, 4)
	s.status(r, "phase", "Healthy")
	policy := s.policy()
	policy.Spec.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: 20 * time.Second}
	s.adopt(policy)

	s.rewrite("db")
	var down []corev1.Pod
	s.Eventually(func() []corev1.Pod {
		down = slices.DeleteFunc(s.pods(r), argo.Serves)
		return down
	}).Should(ConsistOf(HaveField("Annotations", HaveKey(testbed.LabelHold))))
	crashing := down[0]
	s.patch(&crashing, `{"metadata":{"annotations":{%q:null,%q:"true"}}}`, testbed.LabelHold, testbed.LabelFails)
	s.waitForPhase(web, v1alpha1.PhaseFailed, "")
	s.Expect(s.evicted()).To(HaveLen(1))
	s.Expect(argo.Names(s.pods(r))).To(ContainElements(argo.Names(old[1:])))

	s.rewrite("db")
	s.Expect(s.waitForPhase(web, v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonEvictionBlocked)).To(ContainSubstring(crashing.Name))
	s.keepsWaiting(web, crashing.Name)
	s.Expect(s.evicted()).To(HaveLen(1))

	s.patch(policy, `{"spec":{"restart":{"rolloutDeadline":"10m"}}}`)
	nextSecond()
	s.Expect(k8s.Delete(t.Context(), &crashing)).To(Succeed())
	// The first restart goes on. All its Pods are now younger than the correction, so that needs no second one.
	s.Eventually(func() (*v1alpha1.KickRequest, error) {
		s.startHeld(r)
		return s.request(web)
	}).Should(HaveField("Status.Phase", v1alpha1.PhaseNoLongerRequired))
	s.replaced(r, old)
	s.Expect(s.evicted()).To(ConsistOf(argo.Names(old)))
	s.Expect(s.writes()).To(ConsistOf(restartWeb))
}

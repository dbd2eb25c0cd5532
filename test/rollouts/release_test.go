//go:build cluster

package rollouts

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/argo"
)

// releaseQuiet leaves a busy machine time for the two writes of a release.
const releaseQuiet = 10 * time.Second

// adoptForReleases manages the Rollout web with a quiet period.
func (s *scenario) adoptForReleases() {
	s.t.Helper()
	policy := s.policy()
	policy.Spec.Restart.QuietPeriod.Duration = releaseQuiet
	s.adopt(policy)
}

// adoptForOneRelease is like adoptForReleases, but a change belongs to the release however long the release's first Pod has taken. The
// quiet period outlasts the test, and maxQuiet keeps it from delaying a restart.
func (s *scenario) adoptForOneRelease() {
	s.t.Helper()
	policy := s.policy()
	policy.Spec.Restart.QuietPeriod.Duration = time.Hour
	policy.Spec.Restart.MaxQuiet = &v1alpha1.Duration{Duration: releaseQuiet}
	s.adopt(policy)
}

// image sets the image in the template of a Rollout or Deployment that reads db.
func (s *scenario) image(workload client.Object, image string) {
	s.t.Helper()
	const container = `{"name":"app","image":%q,"envFrom":[{"secretRef":{"name":"db"}}]}`
	s.patch(workload, `{"spec":{"template":{"spec":{"containers":[`+container+`]}}}}`, image)
}

// promote does what kubectl argo rollouts promote --full does.
func (s *scenario) promote(r *argo.Rollout) {
	s.t.Helper()
	s.status(r, "phase", "Paused")
	s.Expect(k8s.Status().Patch(s.t.Context(), r, merge(`{"status":{"promoteFull":true}}`))).To(Succeed())
	s.status(r, "stableRS", argo.Field(r, "status", "currentPodHash"))
}

// expectOldPodsKept checks that the request waits for a reason, that no old Pod was evicted or replaced, and that nobody calls the Pods fresh.
func (s *scenario) expectOldPodsKept(r *argo.Rollout, old []corev1.Pod, reason string) {
	s.t.Helper()
	s.waitForPhase(web, v1alpha1.PhaseWaitingForGate, reason)
	s.keepsWaiting(web, "is part of the Rollout's release")
	s.Expect(s.kick("explain", web)).To(And(ContainSubstring(": stale"), ContainSubstring("is part of the Rollout's release")))
	s.Expect(s.writes()).To(BeEmpty())
	s.Expect(s.evicted()).To(BeEmpty())
	s.Expect(argo.Names(s.pods(r))).To(ContainElement(BeElementOf(argo.Names(old))))
	found, err := s.request(web)
	s.Expect(err).NotTo(HaveOccurred())
	s.Expect(meta.IsStatusConditionTrue(found.Status.Conditions, v1alpha1.ConditionStalled)).To(Equal(reason == v1alpha1.ReasonReleaseFailed))
}

// delivered waits until all Pods have the change. KICK has evicted none of the old ones.
func (s *scenario) delivered(old []corev1.Pod) {
	s.t.Helper()
	s.waitSucceeds(web)
	s.Expect(s.evicted()).NotTo(ContainElement(BeElementOf(argo.Names(old))))
}

func TestArgoReleaseDeliversItsChangeWithThePromotion(t *testing.T) {
	t.Parallel()
	for name, apply := range map[string]func(*scenario, *argo.Rollout){
		"the Secret first": func(s *scenario, r *argo.Rollout) {
			s.rewrite("db")
			s.image(r, "next")
		},
		"the image first": func(s *scenario, r *argo.Rollout) {
			s.image(r, "next")
			s.Eventually(func() []corev1.Pod { return s.pods(r) }).Should(ContainElement(HaveField("Spec.Containers",
				ConsistOf(HaveField("Image", "next")))))
			s.rewrite("db")
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t)
			r := argo.Like(s.deployment("web", "db"), 4)
			old := s.running(r)
			s.adoptForOneRelease()
			apply(s, r)
			s.expectOldPodsKept(r, old, v1alpha1.ReasonReleaseInProgress)
			s.promote(r)
			s.delivered(old)
		})
	}
}

func TestArgoReleaseByWorkloadRefKeepsTheStablePods(t *testing.T) {
	s := newScenario(t)
	d := s.deployment("base", "db")
	d.Spec.Replicas = new(int32)
	r := withWorkloadRef(d)
	s.create(d)
	old := s.running(r)
	s.adoptForReleases()
	s.rewrite("db")
	s.image(d, "next")
	s.expectOldPodsKept(r, old, v1alpha1.ReasonReleaseInProgress)
	s.promote(r)
	s.delivered(old)
}

func TestArgoReleaseOfAnOlderReplicaSetKeepsTheStablePods(t *testing.T) {
	s := newScenario(t)
	r := argo.Like(s.deployment("web", "db"), 4)
	s.running(r)
	s.image(r, "next")
	s.promote(r)
	s.status(r, "phase", "Healthy")
	old := s.serving(r, 4)
	s.adoptForReleases()
	time.Sleep(releaseQuiet + time.Second) // The change must be too late for the two releases so far.
	s.rewrite("db")
	s.image(r, "app")
	s.expectOldPodsKept(r, old, v1alpha1.ReasonReleaseInProgress)
	s.promote(r)
	s.delivered(old)
}

func TestArgoReleaseKeepsTheActivePodsAndThenTheirStandby(t *testing.T) {
	s := newScenario(t)
	d := s.deployment("web", "db")
	r := argo.Like(d, 2)
	argo.Spec(r)["strategy"] = argo.Fields{"blueGreen": argo.Fields{
		"activeService": "web", "previewService": "preview", "autoPromotionEnabled": false, "scaleDownDelaySeconds": int64(3600),
	}}
	for _, name := range []string{"web", "preview"} {
		spec := corev1.ServiceSpec{Selector: d.Labels, Ports: []corev1.ServicePort{{Port: 80}}}
		s.create(&corev1.Service{ObjectMeta: s.named(name), Spec: spec})
	}
	old := s.running(r)
	s.adoptForReleases()
	s.rewrite("db")
	s.image(r, "next")
	s.expectOldPodsKept(r, old, v1alpha1.ReasonReleaseInProgress)

	s.promote(r)
	s.Eventually(func() string { return s.waitForPhase(web, v1alpha1.PhaseWaitingForGate, "") }).Should(ContainSubstring("scales them down"))
	s.expectOldPodsKept(r, old, v1alpha1.ReasonReleaseInProgress)

	sets, err := argo.ReplicaSets(t.Context(), k8s, r)
	s.Expect(err).NotTo(HaveOccurred())
	for _, set := range sets {
		if set.Labels[argo.HashLabel] == old[0].Labels[argo.HashLabel] {
			s.patch(&set, `{"metadata":{"annotations":{"scale-down-deadline":"2020-01-01T00:00:00Z"}}}`)
		}
	}
	s.delivered(old)
}

// rejected is the Rollout web after the abort of a release with a change. It keeps no old ReplicaSets.
func (s *scenario) rejected() (*argo.Rollout, []corev1.Pod) {
	s.t.Helper()
	r := argo.Like(s.deployment("web", "db"), 4)
	argo.Spec(r)["revisionHistoryLimit"] = int64(0)
	old := s.running(r)
	s.adoptForReleases()
	s.rewrite("db")
	s.pausedRelease(r, "db")
	s.abort(r)
	s.expectOldPodsKept(r, old, v1alpha1.ReasonReleaseFailed)
	return r, old
}

func TestArgoReleaseThatFailedStallsTheRequest(t *testing.T) {
	t.Parallel()
	t.Run("until the next release", func(t *testing.T) {
		s := newScenario(t)
		r, old := s.rejected()
		s.image(r, "fixed")
		s.expectOldPodsKept(r, old, v1alpha1.ReasonReleaseInProgress)
		s.promote(r)
		s.delivered(old)
	})
	t.Run("until a new change", func(t *testing.T) {
		s := newScenario(t)
		r, _ := s.rejected()
		old := s.serving(r, 4)
		time.Sleep(releaseQuiet) // The change must be too late for the release.
		s.rewriteAfterRelease("db")
		s.restartsOnce(r, old)
	})
	t.Run("until a manual restart", func(t *testing.T) {
		s := newScenario(t)
		r, _ := s.rejected()
		old := s.serving(r, 4)
		s.Expect(s.kick("restart", web)).Error().NotTo(HaveOccurred())
		s.restartsOnce(r, old)
	})
}

func TestArgoReleaseThatWasRevertedStallsTheRequestUnderANewLeader(t *testing.T) {
	s := newSerialScenario(t)
	r, old := s.rejected()
	s.image(r, "app")
	s.status(r, "phase", "Healthy")
	s.Eventually(func() (any, error) { return argo.ReplicaSets(t.Context(), k8s, r) }).Should(HaveLen(1))

	former := s.managers()
	s.kubectl("delete", "pods", "--all", "--namespace", kickNamespace)
	s.Eventually(s.managers).Should(And(HaveLen(2), Not(ContainElement(BeElementOf(former)))))
	s.barrier()
	s.expectOldPodsKept(r, old, v1alpha1.ReasonReleaseFailed)
}

package histories

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// withCopies creates two namespaces that share one canary for the Secret db, each with a Deployment. The scenario's workload is in the
// second namespace.
func withCopies(t *testing.T, seed uint64, quiet time.Duration) (s *scenario, first *workload) {
	s = newEmptyScenario(t, seed)
	c := s.c
	for _, in := range []string{"team1", "team2"} {
		c.put(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: in}})
		c.write(copyIn(in, db), map[string]string{"a": "1", "b": "1"})
		c.advance(time.Minute)
		first = s.w
		s.w = c.create(v1alpha1.Deployment, qualified("web", in), workloadSpec{replicas: 1}, fastTiming)
	}
	restart := v1alpha1.Restart{
		Canary: 1, CanarySoak: &v1alpha1.Duration{Duration: 15 * time.Second}, SharedSources: []string{"secret/db"},
		QuietPeriod: &v1alpha1.Duration{Duration: quiet}, MaxQuiet: &v1alpha1.Duration{Duration: time.Minute},
	}
	c.setClusterPolicy("copies", v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{}, Restart: restart})
	c.advance(time.Minute)
	s.startLeader()
	c.advance(time.Minute)
	return s, first
}

// copyTo writes the Secret db in the namespaces of some workloads, and lets ten seconds pass.
func (s *scenario) copyTo(a, b string, workloads ...*workload) {
	for _, w := range workloads {
		s.c.write(w.localSource(db), map[string]string{"a": a, "b": b})
	}
	s.c.advance(10 * time.Second)
}

// The label selects the second workload as the canary for the fix, but that workload waits for the first to pass with the key b.
func TestLabeledFollowerLetsItsFailedCanaryTryTheFix(t *testing.T) {
	s, first := withCopies(t, 1, defaultQuiet)
	s.w.labels[v1alpha1.CanaryLabel] = "true"
	s.w.store()
	s.copyTo("2"+string(staysNotReady), "2", first)
	s.copyTo("2"+string(staysNotReady), "2", s.w)
	s.c.advance(time.Hour)
	s.expectCanaryFailed(s.w)
	s.copyTo("3", "2", s.w, first)
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

// The crashing Pod of the canary reads the fixed content by itself. The next leader may see the Pod ready before the leader has read the
// fix.
func TestCanaryThatRecoversWithAFixDoesNotPassTheBadContent(t *testing.T) {
	for seed := range uint64(12) {
		s, first := withCopies(t, seed, 0)
		s.copyTo("2"+string(crashes), "2", first)
		s.copyTo("2"+string(crashes), "2", s.w)
		s.c.managers[0].stop()
		s.copyTo("3", "3", first)
		s.c.advance(10 * time.Minute)
		s.startLeader()
		s.c.advance(2 * time.Minute)
		s.expectCanaryFailed(s.w)
	}
}

func TestEachChangeNeedsItsOwnProceed(t *testing.T) {
	s, small := withCanary(t)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: time.Minute}
		p.Restart.MaxQuiet = p.Restart.QuietPeriod
	})
	small.timing.stuck = true
	s.rotate("2")
	s.c.advance(time.Hour)
	small.proceed()
	s.c.advance(time.Hour)
	s.expectFresh()

	s.rotate("3")
	s.c.advance(2 * time.Second)
	for _, p := range small.live() { // The canary gets the change without a restart.
		small.deletePod(p)
	}
	small.resync()
	s.c.advance(time.Hour)
	s.expectStalled(v1alpha1.ReasonCanaryFailed, "kubectl kick proceed")
	small.proceed()
	s.c.advance(time.Hour)
	s.expectFresh()
}

func TestAFailureOutlivesTheChangesOfOtherKeys(t *testing.T) {
	const readsKeyB = 10
	s, _ := withCanary(t)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Discovery.Granularity = v1alpha1.GranularityKey })
	s.c.create(v1alpha1.Deployment, "other", workloadSpec{replicas: 1, id: templateID{layout: readsKeyB}}, fastTiming)
	s.c.advance(time.Minute)
	s.rotate("2" + string(crashes))
	for i := range 8 {
		s.c.advance(time.Hour)
		s.c.write(db, map[string]string{"a": s.c.content(db).data["a"], "b": fmt.Sprint(contentMark, i)})
	}
	s.c.advance(time.Hour)
	s.expectCanaryFailed(s.w)
}

func TestOneOfSeveralOnDeleteWorkloadsIsTheCanary(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.w.updateSpec(func(spec *workloadSpec) { spec.onDelete = true })
	small := s.c.create(v1alpha1.DaemonSet, "small", workloadSpec{replicas: 1, onDelete: true}, fastTiming)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.Canary = 1 })
	s.startLeader()
	s.c.advance(time.Minute)
	s.rotate("2")
	s.c.advance(time.Hour)
	s.expectRestarts(1)
	small.followAdvice()
	s.c.advance(time.Hour)
	s.expectRestarts(2)
}

func TestAFailureOutlastsABriefReturnOfTheCanarysCopy(t *testing.T) {
	const bad = "2" + string(staysNotReady)
	s, first := withCopies(t, 1, time.Minute)
	s.copyTo(bad, "2", first)
	s.c.advance(2 * time.Minute)
	s.copyTo(bad, "2", s.w)
	s.c.advance(time.Hour)
	s.c.managers[0].stop()
	for _, value := range []string{"3", bad, "3"} {
		s.copyTo(value, "2", first)
	}
	s.startLeader()
	s.c.advance(time.Hour)
	s.expectCanaryFailed(s.w)
}

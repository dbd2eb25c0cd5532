package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestAFollowerWithANewRequestWaitsForTheFailureOfAnEarlierKey(t *testing.T) {
	s, small := withCanary(t)
	s.rotate("2" + string(crashes))
	s.c.advance(time.Hour)
	small.scaleToZero()
	s.changeKey("b")
	s.w.deleteRequest()
	s.c.advance(time.Hour)
	s.expectCanaryFailed(s.w)
	s.rotate("3")
	s.c.advance(time.Hour)
	s.expectFresh()
}

func TestACanaryThatIsStoppedBeforeItsDeadlineHasFailed(t *testing.T) {
	for flaw, after := range map[defect]time.Duration{crashes: 25 * time.Second, staysNotReady: 2 * time.Minute} {
		for name, stop := range map[string]func(*workload){
			"scaled": (*workload).scaleToZero, "deleted": func(w *workload) { w.c.deleteWorkload(w) },
		} {
			t.Run(name+string(flaw), func(t *testing.T) {
				s, small := withCanary(t)
				small.timing.pull = 12 * time.Second
				s.rotate("2" + string(flaw))
				s.c.advance(after)
				stop(small)
				s.c.advance(time.Hour)
				s.expectCanaryFailed(s.w)
			})
		}
	}
}

func TestAFailureOutlivesTheCanaryAndItsCopy(t *testing.T) {
	s, first := withCopies(t, 1, defaultQuiet)
	s.copyTo("2"+string(crashes), "2", first, s.w)
	s.c.advance(time.Hour)
	s.c.deleteWorkload(first)
	s.c.remove(first.localSource(db))
	s.c.advance(3 * time.Hour)
	s.expectCanaryFailed(s.w)
	s.copyTo("3", "3", s.w)
	s.c.advance(3 * time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	if record := s.c.records().Get(sourceKey(first.localSource(db))); record != nil {
		t.Errorf("no copy has the content any more, and the record stays: %+v", record)
	}
}

// The follower has the label, so it should try the next change first. But it waits for the failed canary, which that change may fix.
func TestAFailedCanaryDoesNotWaitForItsOwnFollower(t *testing.T) {
	s, small := withCanary(t)
	s.w.updateSpec(func(spec *workloadSpec) { spec.id.layout = small.spec.id.layout })
	s.c.advance(time.Hour)
	small.timing.stuck = true
	s.changeKey("a")
	s.w.labels = map[string]string{v1alpha1.CanaryLabel: "true"}
	s.w.store()
	s.c.write(cfg, map[string]string{"a": contentMark + "-2"})
	s.c.advance(time.Hour)
	s.expectRestarts(2)
	s.expectCanaryFailed(s.w)
}

func TestRemovingTheLabelOfACanaryThatIsDownFreesItsFollower(t *testing.T) {
	s, small := withCanary(t)
	s.w.updateSpec(func(spec *workloadSpec) { spec.id.layout = small.spec.id.layout })
	small.labels = map[string]string{v1alpha1.CanaryLabel: "true"}
	small.store()
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: time.Minute}
		p.Restart.MaxQuiet = p.Restart.QuietPeriod
	})
	s.c.advance(time.Hour)
	small.timing.stuck = true
	s.changeKey("a")
	s.c.write(cfg, map[string]string{"b": contentMark})
	s.c.advance(2 * time.Second)
	for _, p := range small.live() { // The canary gets the second change without a trial.
		p.evict()
	}
	s.c.advance(time.Hour)
	small.proceed()
	s.c.advance(time.Hour)
	s.expectMessage("it has the label")

	small.labels = nil
	small.store()
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

func TestAFollowerWithANewRequestWaitsForTheFailureOfAnEarlierKey(t *testing.T) {
	s, small := withCanary(t)
	s.rotate("2" + string(simulator.Crashes))
	s.c.Advance(time.Hour)
	small.ScaleToZero()
	s.changeKey("b")
	s.w.DeleteRequest()
	s.c.Advance(time.Hour)
	s.expectCanaryFailed(s.w)
	s.rotate("3")
	s.c.Advance(time.Hour)
	s.expectFresh()
}

func TestACanaryThatIsStoppedBeforeItsDeadlineHasFailed(t *testing.T) {
	for flaw, after := range map[simulator.Defect]time.Duration{simulator.Crashes: 25 * time.Second, simulator.StaysNotReady: 2 * time.Minute} {
		for name, stop := range map[string]func(*simulator.Workload){
			"scaled": (*simulator.Workload).ScaleToZero, "deleted": func(w *simulator.Workload) { w.Cluster.DeleteWorkload(w) },
		} {
			t.Run(name+string(flaw), func(t *testing.T) {
				s, small := withCanary(t)
				small.Timing.Pull = 12 * time.Second
				s.rotate("2" + string(flaw))
				s.c.Advance(after)
				stop(small)
				s.c.Advance(time.Hour)
				s.expectCanaryFailed(s.w)
			})
		}
	}
}

func TestAFailureOutlivesTheCanaryAndItsCopy(t *testing.T) {
	s, first := withCopies(t, 1, simulator.DefaultQuiet)
	s.copyTo("2"+string(simulator.Crashes), "2", first, s.w)
	s.c.Advance(time.Hour)
	s.c.DeleteWorkload(first)
	s.c.Remove(first.LocalSource(simulator.DB))
	s.c.Advance(3 * time.Hour)
	s.expectCanaryFailed(s.w)
	s.copyTo("3", "3", s.w)
	s.c.Advance(3 * time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	if record := s.c.Records().Get(runner.SourceKey(first.LocalSource(simulator.DB))); record != nil {
		t.Errorf("no copy has the content any more, and the record stays: %+v", record)
	}
}

// The follower has the label, so it should try the next change first. But it waits for the failed canary, which that change may fix.
func TestAFailedCanaryDoesNotWaitForItsOwnFollower(t *testing.T) {
	s, small := withCanary(t)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = small.Spec.ID.Layout })
	s.c.Advance(time.Hour)
	small.Timing.Stuck = true
	s.changeKey("a")
	s.w.Labels = map[string]string{v1alpha1.CanaryLabel: "true"}
	s.w.Store()
	s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark + "-2"})
	s.c.Advance(time.Hour)
	s.expectRestarts(2)
	s.expectCanaryFailed(s.w)
}

func TestRemovingTheLabelOfACanaryThatIsDownFreesItsFollower(t *testing.T) {
	s, small := withCanary(t)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = small.Spec.ID.Layout })
	small.Labels = map[string]string{v1alpha1.CanaryLabel: "true"}
	small.Store()
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: time.Minute}
		p.Restart.MaxQuiet = p.Restart.QuietPeriod
	})
	s.c.Advance(time.Hour)
	small.Timing.Stuck = true
	s.changeKey("a")
	s.c.Write(simulator.Config, map[string]string{"b": simulator.ContentMark})
	s.c.Advance(2 * time.Second)
	for _, p := range small.Live() { // The canary gets the second change without a trial.
		p.Evict()
	}
	s.c.Advance(time.Hour)
	small.Proceed()
	s.c.Advance(time.Hour)
	s.expectMessage("it has the label")

	small.Labels = nil
	small.Store()
	s.c.Advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

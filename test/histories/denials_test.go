package histories

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// The rollout of web never ends, and the cluster allows one at a time. So the other workload must not restart within the deadline.
func TestADeniedPatchDoesNotCostARolloutItsSlot(t *testing.T) {
	denyFor := func(s *scenario, length time.Duration, cause func()) {
		s.c.DeniesRestarts = true
		cause()
		s.c.Advance(length)
		s.c.DeniesRestarts = false
	}
	for name, events := range map[string]func(*scenario, *runner.Manager){
		"the next restart is denied": func(s *scenario, _ *runner.Manager) {
			s.rotate("2")
			s.c.Advance(10 * time.Second)
			denyFor(s, time.Second, func() {
				s.w.RequestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.Now), RequestedBy: "alice"})
			})
		},
		"the stamp is older than the deadline, and the request is deleted": func(s *scenario, _ *runner.Manager) {
			denyFor(s, time.Hour, func() { s.rotate("2") })
			s.c.Advance(2 * time.Minute)
			s.w.DeleteRequest()
		},
		"the leader changes after that": func(s *scenario, _ *runner.Manager) {
			denyFor(s, time.Hour, func() { s.rotate("2") })
			s.c.Advance(2 * time.Minute)
			s.w.DeleteRequest()
			s.replaceLeader()
		},
		"the answer to the patch is lost, and the request is deleted": func(s *scenario, _ *runner.Manager) {
			s.c.LosesRestartAnswers = true
			s.c.Trace.OnPatch = func(w *simulator.Workload) { s.c.After(0, w.DeleteRequest) }
			s.rotate("2")
		},
		"the status cannot be written after the retry": func(s *scenario, m *runner.Manager) {
			denyFor(s, time.Second, func() { s.rotate("2") })
			m.BeforeWrite = func() {
				if s.restarts() > 0 {
					s.c.FailOneIn = 1
					s.c.After(time.Millisecond, func() { s.c.FailOneIn = 0 })
					m.BeforeWrite = nil
				}
			}
			s.c.Advance(time.Minute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			s.c.Write(simulator.Mail, map[string]string{"a": simulator.ContentMark})
			other := s.c.Create(v1alpha1.Deployment, "other", simulator.WorkloadSpec{Replicas: 1, ID: simulator.TemplateID{Layout: 9}}, simulator.FastTiming)
			s.c.RestartLimit = 1
			s.c.Advance(time.Minute)
			m := s.startLeader()
			s.c.Advance(time.Minute)
			s.w.Timing.Startup = time.Hour
			var changeOnceRestarted func()
			changeOnceRestarted = func() {
				if s.restarts() == 0 {
					s.c.After(time.Second, changeOnceRestarted)
					return
				}
				s.c.Write(simulator.Mail, map[string]string{"a": simulator.ContentMark + "-2"})
			}
			changeOnceRestarted()
			events(s, m)
			s.c.Advance(30 * time.Second)
			if s.restarts() == 0 || other.Spec.ID.Stamp != "" {
				t.Errorf("%s\n%d restarts, and %s has the stamp %q", s.c.RecentLog(), s.restarts(), other.Key, other.Spec.ID.Stamp)
			}
		})
	}
}

// The judge checks the limit. The seeds vary which workload the next leader reconciles first.
func TestANewLeaderCountsARestartThatStillShowsItsDenial(t *testing.T) {
	for seed := range uint64(8) {
		s := newScenario(t, v1alpha1.Deployment, seed)
		s.c.Create(v1alpha1.Deployment, "other", simulator.WorkloadSpec{Replicas: 3}, simulator.FastTiming)
		s.c.RestartLimit = 1
		s.c.Trace.Limit = 1
		m := s.startLeader()
		s.c.Advance(time.Minute)
		s.rotate("2")
		s.c.Advance(time.Hour)
		s.c.DeniesRestarts = true
		s.rotate("3")
		s.c.Advance(10 * time.Second)
		s.c.DeniesRestarts = false
		m.BeforeWrite = func() {
			if s.restarts() > 2 {
				m.Stop()
				s.c.After(0, func() { s.startLeader() })
			}
		}
		s.c.Advance(time.Hour)
		s.expectRestarts(4)
		s.c.AskJudge()
	}
}

package histories

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// The rollout of web never ends, and the cluster allows one at a time. So the other workload must not restart within the deadline.
func TestADeniedPatchDoesNotCostARolloutItsPlace(t *testing.T) {
	denyFor := func(s *scenario, length time.Duration, cause func()) {
		s.c.deniesRestarts = true
		cause()
		s.c.advance(length)
		s.c.deniesRestarts = false
	}
	for name, events := range map[string]func(*scenario, *manager){
		"the next restart is denied": func(s *scenario, _ *manager) {
			s.rotate("2")
			s.c.advance(10 * time.Second)
			denyFor(s, time.Second, func() {
				s.w.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.now), RequestedBy: "alice"})
			})
		},
		"the stamp is older than the deadline, and the request is deleted": func(s *scenario, _ *manager) {
			denyFor(s, time.Hour, func() { s.rotate("2") })
			s.c.advance(2 * time.Minute)
			s.w.deleteRequest()
		},
		"the leader changes after that": func(s *scenario, _ *manager) {
			denyFor(s, time.Hour, func() { s.rotate("2") })
			s.c.advance(2 * time.Minute)
			s.w.deleteRequest()
			s.replaceLeader()
		},
		"the answer to the patch is lost, and the request is deleted": func(s *scenario, _ *manager) {
			s.c.losesRestartAnswers = true
			s.c.trace.onPatch = func(w *workload) { s.c.after(0, w.deleteRequest) }
			s.rotate("2")
		},
		"the status cannot be written after the retry": func(s *scenario, m *manager) {
			denyFor(s, time.Second, func() { s.rotate("2") })
			m.beforeWrite = func() {
				if s.restarts() > 0 {
					s.c.failOneIn = 1
					s.c.after(time.Millisecond, func() { s.c.failOneIn = 0 })
					m.beforeWrite = nil
				}
			}
			s.c.advance(time.Minute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			s.c.write(mail, map[string]string{"a": contentMark})
			other := s.c.create(v1alpha1.Deployment, "other", workloadSpec{replicas: 1, id: templateID{layout: 9}}, fastTiming)
			s.c.restartLimit = 1
			s.c.advance(time.Minute)
			m := s.startLeader()
			s.c.advance(time.Minute)
			s.w.timing.startup = time.Hour
			var changeOnceRestarted func()
			changeOnceRestarted = func() {
				if s.restarts() == 0 {
					s.c.after(time.Second, changeOnceRestarted)
					return
				}
				s.c.write(mail, map[string]string{"a": contentMark + "-2"})
			}
			changeOnceRestarted()
			events(s, m)
			s.c.advance(30 * time.Second)
			if s.restarts() == 0 || other.spec.id.stamp != "" {
				t.Errorf("%s\n%d restarts, and %s has the stamp %q", s.c.recentLog(), s.restarts(), other.key, other.spec.id.stamp)
			}
		})
	}
}

// The judge checks the limit. The seeds vary which workload the next leader reconciles first.
func TestANewLeaderCountsARestartThatStillShowsItsDenial(t *testing.T) {
	for seed := range uint64(8) {
		s := newScenario(t, v1alpha1.Deployment, seed)
		s.c.create(v1alpha1.Deployment, "other", workloadSpec{replicas: 3}, fastTiming)
		s.c.restartLimit = 1
		s.c.trace.Limit = 1
		m := s.startLeader()
		s.c.advance(time.Minute)
		s.rotate("2")
		s.c.advance(time.Hour)
		s.c.deniesRestarts = true
		s.rotate("3")
		s.c.advance(10 * time.Second)
		s.c.deniesRestarts = false
		m.beforeWrite = func() {
			if s.restarts() > 2 {
				m.stop()
				s.c.after(0, func() { s.startLeader() })
			}
		}
		s.c.advance(time.Hour)
		s.expectRestarts(4)
		s.c.askJudge()
	}
}

package histories

import (
	"fmt"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/testing/skip"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// I2, I4, I6: two managers both believe that they are the leader. Each of their API calls takes a random time, so the calls interleave with
// each other, with the watches and with the rollout in any order.
func TestTwoLeadersInAnyOrderRestartOnce(t *testing.T) {
	skip.IfShort(t)
	delays := []time.Duration{0, 0, time.Millisecond, 30 * time.Millisecond, 700 * time.Millisecond, 11 * time.Second}
	for name, tc := range map[string]struct {
		restarted, crash bool
		changes          int
	}{
		"a change, no request yet":              {changes: 1},
		"a change and a crash, no request yet":  {changes: 1, crash: true},
		"a change and a crash, after a restart": {changes: 1, crash: true, restarted: true},
		"two changes, after a restart":          {changes: 2, restarted: true},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range 90 {
				s := newScenario(t, simulator.BuiltinKinds[seed%len(simulator.BuiltinKinds)], uint64(seed))
				delay := func() time.Duration { return delays[s.c.Random.IntN(len(delays))] }
				first := s.c.StartManager(delay(), 0)
				s.c.StartManager(delay(), 0)
				s.c.Advance(s.c.TTL + time.Hour) // The request of the first read expires.
				if tc.restarted {
					s.rotate("before")
					s.c.Advance(time.Hour)
				}
				crash := runner.AtCall(1+s.c.Random.IntN(10), func() { first.Stop(); s.startLeader() })
				for _, m := range s.c.Managers {
					m.BeforeWrite = func() {
						m.Stall(delay())
						if tc.crash && m == first {
							crash()
						}
					}
					m.BeforeRead = m.BeforeWrite
				}
				before := s.restarts()
				for i := range tc.changes {
					s.rotate(fmt.Sprint("next", i))
					s.c.Advance(delay())
				}
				s.c.Advance(time.Hour)
				if n := s.restarts() - before; n < 1 || n > tc.changes {
					s.Fatalf("%s\nseed %d: %d restarts", s.c.RecentLog(), seed, n)
				}
				s.expectPhase(v1alpha1.PhaseSucceeded, v1alpha1.PhaseNoLongerRequired)
				s.expectFresh()
				if s.c.Records().Get(runner.SourceKey(simulator.DB)).Pending {
					s.Fatalf("%s\nseed %d: the change is still pending", s.c.RecentLog(), seed)
				}
			}
		})
	}
}

// I2: the successor has found a change reverted, and then made again. The former leader knows only the first change, which the request
// records as checked.
func TestAFormerLeaderDoesNotEndARequestForAChangeThatItHasNotRead(t *testing.T) {
	for seed := range uint64(20) {
		s := newScenario(t, v1alpha1.Deployment, seed)
		former := s.startLeader()
		s.rotate("restarted")
		s.c.Advance(time.Hour)
		s.suspend(true)
		s.rotate("2")
		s.c.Advance(time.Minute)
		former.Queue("other work", func() { former.Stall(3 * time.Minute) })
		s.startLeader()
		for _, value := range []string{"restarted", "2"} {
			s.rotate(value)
			s.c.Advance(time.Minute)
		}
		s.c.Advance(2 * time.Hour)
		s.suspend(false)
		s.c.Advance(time.Hour)
		s.expectRestarts(2)
		s.expectFresh()
	}
}

// I6: a write of a former leader arrives after its successor has restarted the workload for this change and the next.
func TestALateWriteOfAFormerLeaderRestartsNothing(t *testing.T) {
	for write := 1; write <= writesPerRestart; write++ {
		forEachKind(t, func(s *scenario) {
			m := s.startLeader()
			s.c.Advance(s.c.TTL + time.Hour)
			m.BeforeWrite = runner.AtCall(write, func() { m.Stall(time.Hour) })
			s.rotate("2")
			s.c.Advance(time.Minute)
			s.startLeader()
			s.c.Advance(time.Minute)
			s.rotate("3")
			s.c.Advance(2 * time.Hour)
			s.expectRestarts(2)
			s.expectPhase(v1alpha1.PhaseSucceeded)
			s.expectFresh()
		})
	}
}

func TestASlowWriteDoesNotProlongAWait(t *testing.T) {
	for write := 1; write <= writesPerRestart; write++ {
		s := newScenario(t, v1alpha1.Deployment, 1)
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
			p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: 40 * time.Second}
			p.Restart.MaxQuiet = &v1alpha1.Duration{Duration: time.Minute}
		})
		m := s.startLeader()
		s.c.Advance(time.Minute)
		quietUntil := s.c.Now.Add(40 * time.Second)
		m.BeforeWrite = runner.AtCall(write, func() { m.Stall(min(20*time.Second, max(0, quietUntil.Sub(s.c.Now)))) })
		s.rotate("2")
		s.c.Advance(45 * time.Second)
		s.expectRestarts(1)
	}
}

func TestLongWaitHasOneEventAcrossLeaders(t *testing.T) {
	for wait, want := range map[time.Duration]int{2 * time.Minute: 0, 10 * time.Minute: 1} {
		s := newScenario(t, v1alpha1.Deployment, 1)
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = true })
		s.rotate("2")
		for range wait / (2 * time.Minute) {
			m := s.startLeader()
			s.c.Advance(2 * time.Minute)
			m.Stop()
		}
		s.startLeader()
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = false })
		s.c.Advance(time.Hour)
		s.expectRestarts(1)
		if got := slices.DeleteFunc(s.c.Events, func(reason string) bool { return reason != "KickDelayed" }); len(got) != want {
			t.Errorf("%d events for a wait of %s, want %d", len(got), wait, want)
		}
	}
}

// The request of a workload that is gone gets deleted at once, by the garbage collector or here by the other leader.
func TestALaggingLeaderDoesNotKeepCreatingTheRequestOfADeletedWorkload(t *testing.T) {
	for seed := range uint64(4) {
		s := newScenario(t, v1alpha1.Deployment, seed)
		s.startLeader()
		lagging := s.startLeader()
		s.c.Advance(time.Minute)
		lagging.LastEventAt[string(v1alpha1.Deployment)] = s.c.Now.Add(time.Minute)
		previous := s.w
		s.c.Orphan(previous)
		withoutSources := simulator.WorkloadSpec{Replicas: 3, Paused: true, ID: simulator.TemplateID{Layout: 8}}
		s.w = s.c.Create(previous.Key.Kind, previous.Key.Name, withoutSources, simulator.FastTiming)
		s.w.AdoptPods(previous)
		s.rotate("2")
		s.c.Advance(time.Hour) // The simulation fails if a manager never comes to rest.
		s.expectRestarts(0)
	}
}

func TestADeployThatANewLeaderTakesForARestartEntitlesToNoSlot(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.c.RestartLimit = 1
	other := s.c.Create(v1alpha1.Deployment, "other", simulator.WorkloadSpec{Replicas: 3}, simulator.FastTiming)
	leader := s.startLeader()
	s.c.Advance(time.Minute)
	s.rotate("2")
	s.c.Advance(time.Minute)
	s.w.DeleteRequest()
	other.Timing.Startup = time.Minute
	other.RequestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.Now), RequestedBy: "bob"})
	s.c.Advance(5 * time.Second)
	s.w.Timing.Startup = time.Minute
	s.deployImage(false)
	leader.Stop()
	s.startLeader()
	s.c.Advance(5 * time.Second)
	s.askForRestart()
	s.c.Advance(time.Minute)
	s.expectRestarts(3)
	s.c.Advance(time.Hour)
	s.expectRestarts(4)
}

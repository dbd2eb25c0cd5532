package histories

import (
	"fmt"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/testing/skip"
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
				s := newScenario(t, builtinKinds[seed%len(builtinKinds)], uint64(seed))
				delay := func() time.Duration { return delays[s.c.random.IntN(len(delays))] }
				first := s.c.startManager(delay(), 0)
				s.c.startManager(delay(), 0)
				s.c.advance(s.c.ttl + time.Hour) // The request of the first read expires.
				if tc.restarted {
					s.rotate("before")
					s.c.advance(time.Hour)
				}
				crash := atCall(1+s.c.random.IntN(10), func() { first.stop(); s.startLeader() })
				for _, m := range s.c.managers {
					m.beforeWrite = func() {
						m.stall(delay())
						if tc.crash && m == first {
							crash()
						}
					}
					m.beforeRead = m.beforeWrite
				}
				before := s.restarts()
				for i := range tc.changes {
					s.rotate(fmt.Sprint("next", i))
					s.c.advance(delay())
				}
				s.c.advance(time.Hour)
				if n := s.restarts() - before; n < 1 || n > tc.changes {
					s.Fatalf("%s\nseed %d: %d restarts", s.c.recentLog(), seed, n)
				}
				s.expectPhase(v1alpha1.PhaseSucceeded, v1alpha1.PhaseNoLongerRequired)
				s.expectFresh()
				if s.c.records().Get(sourceKey(db)).Pending {
					s.Fatalf("%s\nseed %d: the change is still pending", s.c.recentLog(), seed)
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
		s.c.advance(time.Hour)
		s.suspend(true)
		s.rotate("2")
		s.c.advance(time.Minute)
		former.queue("other work", func() { former.stall(3 * time.Minute) })
		s.startLeader()
		for _, value := range []string{"restarted", "2"} {
			s.rotate(value)
			s.c.advance(time.Minute)
		}
		s.c.advance(2 * time.Hour)
		s.suspend(false)
		s.c.advance(time.Hour)
		s.expectRestarts(2)
		s.expectFresh()
	}
}

// I6: a write of a former leader arrives after its successor has restarted the workload for this change and the next.
func TestALateWriteOfAFormerLeaderRestartsNothing(t *testing.T) {
	for write := 1; write <= writesPerRestart; write++ {
		forEachKind(t, func(s *scenario) {
			m := s.startLeader()
			s.c.advance(s.c.ttl + time.Hour)
			m.beforeWrite = atCall(write, func() { m.stall(time.Hour) })
			s.rotate("2")
			s.c.advance(time.Minute)
			s.startLeader()
			s.c.advance(time.Minute)
			s.rotate("3")
			s.c.advance(2 * time.Hour)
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
		s.c.advance(time.Minute)
		quietUntil := s.c.now.Add(40 * time.Second)
		m.beforeWrite = atCall(write, func() { m.stall(min(20*time.Second, max(0, quietUntil.Sub(s.c.now)))) })
		s.rotate("2")
		s.c.advance(45 * time.Second)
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
			s.c.advance(2 * time.Minute)
			m.stop()
		}
		s.startLeader()
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = false })
		s.c.advance(time.Hour)
		s.expectRestarts(1)
		if got := slices.DeleteFunc(s.c.events, func(reason string) bool { return reason != "KickDelayed" }); len(got) != want {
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
		s.c.advance(time.Minute)
		lagging.lastEventAt[string(v1alpha1.Deployment)] = s.c.now.Add(time.Minute)
		previous := s.w
		s.c.orphan(previous)
		withoutSources := workloadSpec{replicas: 3, paused: true, id: templateID{layout: 8}}
		s.w = s.c.create(previous.key.kind, previous.key.name, withoutSources, fastTiming)
		s.w.adoptPods(previous)
		s.rotate("2")
		s.c.advance(time.Hour) // The simulation fails if a manager never comes to rest.
		s.expectRestarts(0)
	}
}

func TestADeployThatANewLeaderTakesForARestartEntitlesToNoPlace(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.c.restartLimit = 1
	other := s.c.create(v1alpha1.Deployment, "other", workloadSpec{replicas: 3}, fastTiming)
	leader := s.startLeader()
	s.c.advance(time.Minute)
	s.rotate("2")
	s.c.advance(time.Minute)
	s.w.deleteRequest()
	other.timing.startup = time.Minute
	other.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.now), RequestedBy: "bob"})
	s.c.advance(5 * time.Second)
	s.w.timing.startup = time.Minute
	s.deployImage(false)
	leader.stop()
	s.startLeader()
	s.c.advance(5 * time.Second)
	s.askForRestart()
	s.c.advance(time.Minute)
	s.expectRestarts(3)
	s.c.advance(time.Hour)
	s.expectRestarts(4)
}

package histories

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// A change can need no restart while only a part of its source counts. These tests widen the scope afterwards.

// forEachRecordOfACheck runs a scenario for each place in which KICK can remember that a change needed no restart. The scenario calls
// begin before the change, and age after it.
func forEachRecordOfACheck(t *testing.T, run func(s *scenario, begin, age func())) {
	nothing := func(*scenario) {}
	restart := func(s *scenario) {
		s.w.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.now), RequestedBy: "alice"})
		s.c.advance(time.Hour)
	}
	expire := func(s *scenario) { s.c.advance(2 * s.c.ttl) }
	changeLeader := func(s *scenario) {
		s.c.managers[0].stop()
		s.startLeader()
		s.c.advance(time.Minute)
	}
	for name, tc := range map[string]struct{ begin, age func(*scenario) }{
		"in the request":                         {nothing, nothing},
		"in the request of an earlier leader":    {nothing, changeLeader},
		"in the record of a restart":             {restart, nothing},
		"in memory":                              {nothing, expire},
		"in memory, after the end of the record": {restart, expire},
	} {
		t.Run(name, func(t *testing.T) {
			forEachKind(t, func(s *scenario) {
				begin := func() {
					tc.begin(s)
					s.oracle.restarts = 0
				}
				run(s, begin, func() { tc.age(s) })
			})
		})
	}
}

func TestAChangeIsCheckedAgainWhenAllKeysCount(t *testing.T) {
	for otherKey, restarts := range map[string]int{"1": 0, "2": 1} {
		forEachRecordOfACheck(t, func(s *scenario, begin, age func()) {
			write := func(a, b string) {
				s.c.write(db, map[string]string{"a": contentMark + a, "b": contentMark + b})
				s.c.advance(time.Minute)
			}
			write("1", "1")
			s.c.write(cfg, map[string]string{"a": contentMark})
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Discovery.Granularity = v1alpha1.GranularityKey })
			s.runSinglePod(1) // The Pod reads the key a.
			begin()
			s.suspend(true)
			write("2", "1")
			write("1", otherKey)
			s.suspend(false)
			s.c.advance(time.Minute)
			age()
			s.expectRestarts(0)

			s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Discovery.Granularity = "" })
			s.c.advance(time.Hour)
			s.expectRestarts(restarts)
			s.expectFresh()
		})
	}
}

// One container has restarted with the content that was reverted. It reads the Secret through the API, which counts only once declared.
func TestAChangeIsCheckedAgainWhenItsSourceIsDeclared(t *testing.T) {
	for crashed, restarts := range map[bool]int{false: 0, true: 1} {
		forEachRecordOfACheck(t, func(s *scenario, begin, age func()) {
			s.c.write(cfg, map[string]string{"a": contentMark})
			s.runSinglePod(1)
			begin()
			s.suspend(true)
			s.rotate("2")
			s.c.advance(time.Minute)
			if p := s.w.live()[0]; crashed {
				p.crash(p.containers[1])
			}
			s.c.advance(time.Minute)
			s.rotate("1")
			s.c.advance(time.Minute)
			s.suspend(false)
			s.c.advance(time.Minute)
			age()
			s.expectRestarts(0)

			s.w.declare(db)
			s.c.advance(time.Hour)
			s.expectRestarts(restarts)
			s.expectFresh()
		})
	}
}

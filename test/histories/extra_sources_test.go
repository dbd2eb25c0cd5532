package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// The Pods are scheduled a tenth of a second after their workload is created, and all of this happens within one second.
func TestASourceThatIsCreatedInTheSecondOfItsPods(t *testing.T) {
	withExtraSource := workloadSpec{replicas: 1, extraSource: mail}
	deploy := func(s *scenario, spec workloadSpec) {
		s.w = s.c.create(v1alpha1.Deployment, "new", spec, fastTiming)
	}
	late := func(s *scenario, spec workloadSpec) {
		deploy(s, spec)
		s.c.advance(700 * time.Millisecond)
		s.c.write(mail, map[string]string{"a": contentMark, "b": contentMark})
	}
	early := func(s *scenario) {
		s.c.write(mail, map[string]string{"a": contentMark})
		s.c.advance(10 * time.Millisecond)
		deploy(s, withExtraSource)
	}
	for name, tc := range map[string]struct {
		events   func(*scenario, *manager)
		restarts int
	}{
		"after them":  {func(s *scenario, _ *manager) { late(s, withExtraSource) }, 1},
		"before them": {func(s *scenario, _ *manager) { early(s) }, 0},
		"after them, during a change of leader": {func(s *scenario, m *manager) {
			m.stop()
			late(s, withExtraSource)
			s.c.advance(20 * time.Second)
			s.startLeader()
		}, 1},
		"before them, and before the first policy": {func(s *scenario, m *manager) {
			m.stop()
			s.c.deletePolicy("all")
			early(s)
			s.c.advance(5 * time.Second)
			s.editPolicy(func(*v1alpha1.KickPolicySpec) {})
			s.startLeader()
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			m := s.startLeader()
			s.c.advance(time.Minute + 100*time.Millisecond)
			tc.events(s, m)
			s.c.advance(time.Hour)
			s.expectRestarts(tc.restarts)
			s.expectFresh()
		})
	}
}

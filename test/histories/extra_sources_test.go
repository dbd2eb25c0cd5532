package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// The Pods are scheduled a tenth of a second after their workload is created, and all of this happens within one second.
func TestASourceThatIsCreatedInTheSecondOfItsPods(t *testing.T) {
	withExtraSource := simulator.WorkloadSpec{Replicas: 1, ExtraSource: simulator.Mail}
	deploy := func(s *scenario, spec simulator.WorkloadSpec) {
		s.w = s.c.Create(v1alpha1.Deployment, "new", spec, simulator.FastTiming)
	}
	late := func(s *scenario, spec simulator.WorkloadSpec) {
		deploy(s, spec)
		s.c.Advance(700 * time.Millisecond)
		s.c.Write(simulator.Mail, map[string]string{"a": simulator.ContentMark, "b": simulator.ContentMark})
	}
	early := func(s *scenario) {
		s.c.Write(simulator.Mail, map[string]string{"a": simulator.ContentMark})
		s.c.Advance(10 * time.Millisecond)
		deploy(s, withExtraSource)
	}
	for name, tc := range map[string]struct {
		events   func(*scenario, *runner.Manager)
		restarts int
	}{
		"after them":  {func(s *scenario, _ *runner.Manager) { late(s, withExtraSource) }, 1},
		"before them": {func(s *scenario, _ *runner.Manager) { early(s) }, 0},
		"after them, during a change of leader": {func(s *scenario, m *runner.Manager) {
			m.Stop()
			late(s, withExtraSource)
			s.c.Advance(20 * time.Second)
			s.startLeader()
		}, 1},
		"before them, and before the first policy": {func(s *scenario, m *runner.Manager) {
			m.Stop()
			s.c.DeletePolicy("all")
			early(s)
			s.c.Advance(5 * time.Second)
			s.editPolicy(func(*v1alpha1.KickPolicySpec) {})
			s.startLeader()
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			m := s.startLeader()
			s.c.Advance(time.Minute + 100*time.Millisecond)
			tc.events(s, m)
			s.c.Advance(time.Hour)
			s.expectRestarts(tc.restarts)
			s.expectFresh()
		})
	}
}

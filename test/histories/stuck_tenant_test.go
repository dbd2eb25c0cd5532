package histories

import (
	"fmt"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// One namespace has as many rollouts as the cluster's limit, whose Pods are never scheduled, and a rolloutDeadline of a day.
func TestAStuckTenantDoesNotDelayOtherNamespaces(t *testing.T) {
	for _, limit := range []int{5, 6, 10} {
		s := newScenario(t, v1alpha1.Deployment, uint64(limit))
		s.c.RestartLimit = limit
		s.c.Trace.Limit = limit
		tenantSecret := simulator.CopyIn("tenant", simulator.DB)
		s.c.Write(tenantSecret, map[string]string{"a": simulator.ContentMark})
		for i := range limit {
			s.c.Advance(time.Minute)
			w := s.c.Create(simulator.BuiltinKinds[i%3], simulator.Qualified(fmt.Sprint("web", i), "tenant"), simulator.WorkloadSpec{Replicas: 1}, simulator.FastTiming)
			s.c.After(time.Minute, func() { w.Timing.Schedule = 1000 * time.Hour })
		}
		s.c.EditPolicy(simulator.Qualified("all", "tenant"), func(p *v1alpha1.KickPolicySpec) {
			p.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: 24 * time.Hour}
		})
		s.startLeader()
		s.c.Advance(time.Hour)
		s.c.Write(tenantSecret, map[string]string{"a": simulator.ContentMark + "-2"})
		for i, pause := range []time.Duration{time.Second, time.Minute, time.Hour, time.Second} {
			if s.c.Advance(pause); i == 3 { // A new leader has to find out again which rollouts are stuck.
				s.c.Managers[0].Stop()
				s.startLeader()
			}
			s.rotate(fmt.Sprint("next", i))
			s.c.Advance(90 * time.Second)
			s.expectFresh()
		}
	}
}

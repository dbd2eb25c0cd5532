package histories

import (
	"fmt"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// One namespace has as many rollouts as the cluster's limit, whose Pods are never scheduled, and a rolloutDeadline of a day.
func TestAStuckTenantDoesNotDelayOtherNamespaces(t *testing.T) {
	for _, limit := range []int{5, 6, 10} {
		s := newScenario(t, v1alpha1.Deployment, uint64(limit))
		s.c.restartLimit = limit
		s.c.trace.Limit = limit
		tenantSecret := copyIn("tenant", db)
		s.c.write(tenantSecret, map[string]string{"a": contentMark})
		for i := range limit {
			s.c.advance(time.Minute)
			w := s.c.create(builtinKinds[i%3], qualified(fmt.Sprint("web", i), "tenant"), workloadSpec{replicas: 1}, fastTiming)
			s.c.after(time.Minute, func() { w.timing.schedule = 1000 * time.Hour })
		}
		s.c.editPolicy(qualified("all", "tenant"), func(p *v1alpha1.KickPolicySpec) {
			p.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: 24 * time.Hour}
		})
		s.startLeader()
		s.c.advance(time.Hour)
		s.c.write(tenantSecret, map[string]string{"a": contentMark + "-2"})
		for i, pause := range []time.Duration{time.Second, time.Minute, time.Hour, time.Second} {
			if s.c.advance(pause); i == 3 { // A new leader has to find out again which rollouts are stuck.
				s.c.managers[0].stop()
				s.startLeader()
			}
			s.rotate(fmt.Sprint("next", i))
			s.c.advance(90 * time.Second)
			s.expectFresh()
		}
	}
}

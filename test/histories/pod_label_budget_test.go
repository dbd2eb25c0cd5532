package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

func underRoleBudget(t *testing.T) (s *scenario, other *simulator.Workload) {
	s = newScenario(t, v1alpha1.StatefulSet, 1)
	s.c.HasPDB = true
	s.c.RoleBudget = true
	s.editPolicy(withoutCanary)
	other = s.c.Create(v1alpha1.StatefulSet, "zone-b", simulator.WorkloadSpec{Replicas: 3}, simulator.FastTiming)
	s.c.Advance(time.Minute)
	return s.withLeader(), other
}

func TestABudgetThatSelectsALabelOfThePodsBlocksARestart(t *testing.T) {
	s, other := underRoleBudget(t)
	other.Live()[0].FailProbe(time.Hour)
	s.c.Advance(time.Minute)
	s.rotate("2")
	s.c.Advance(10 * time.Minute)
	s.expectRestarts(0)
	s.expectMessage(v1alpha1.ReasonDisruptionBudget)
	s.c.Advance(2 * time.Hour)
	s.expectRestarts(2)
}

func TestWorkloadsUnderABudgetOfPodLabelsRestartOneAtATime(t *testing.T) {
	s, other := underRoleBudget(t)
	s.c.Trace.Limit = 1
	s.w.Timing.Startup = time.Minute
	other.Timing.Startup = time.Minute
	s.rotate("2")
	s.c.Advance(time.Minute)
	s.replaceLeader()
	s.c.Advance(time.Minute)
	s.expectRestarts(1)
	s.c.Advance(time.Hour)
	s.expectRestarts(2)
}

func TestARestartKeepsTheBudgetOfItsPodLabelsWhenItsRequestIsDeleted(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.c.HasPDB = true
	s.c.RoleBudget = true
	s.editPolicy(withoutCanary)
	other := s.c.Create(v1alpha1.Deployment, "zone-b", simulator.WorkloadSpec{Replicas: 3}, simulator.FastTiming)
	s.c.Advance(time.Minute)
	s.w.Timing.Startup = 5 * time.Minute
	other.Timing.Startup = 5 * time.Minute
	var restarting *simulator.Workload
	s.c.Trace.OnPatch = func(w *simulator.Workload) { restarting = w }
	s.withLeader().rotate("2")
	s.c.Advance(time.Minute)
	s.expectRestarts(1)
	s.c.FailOneIn = 2 // Some lists of Pods fail.
	for range 20 {
		restarting.DeleteRequest()
		s.c.Advance(5 * time.Second)
	}
	s.expectRestarts(1)
}

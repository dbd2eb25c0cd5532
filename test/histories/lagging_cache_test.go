package histories

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// I5: the cache does not show the requests yet, and a user's edit makes the next status write of the running restart fail.
func TestAWriteConflictDoesNotFreeTheSlotOfARunningRestart(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	other := s.c.Create(v1alpha1.StatefulSet, "other", simulator.WorkloadSpec{Replicas: 3}, simulator.FastTiming)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.MaxConcurrent = new(int32(1)) })
	const latency = 2 * time.Minute
	leader := s.c.StartManager(latency, 0)
	s.c.Advance(s.c.TTL + time.Hour) // The requests of the first read expire.
	s.w.Timing.Stuck = true
	other.Timing.Stuck = true
	s.rotate("2")
	s.c.Advance(latency + time.Second)
	for _, w := range s.c.SortedWorkloads() { // Any event can enqueue a workload before the watch shows its new request.
		leader.Restarts.Add(runner.QueueKey(w.Key))
	}
	s.c.Advance(15 * time.Second)
	s.expectRestarts(1)

	for _, w := range s.c.Workloads {
		if w.Spec.ID.Stamp != "" {
			w.RequestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.Now), RequestedBy: "alice"})
		}
	}
	s.c.Advance(time.Minute)
	s.expectRestarts(1)
}

// I5: a policy with a limit is created while a restart runs, and edits of its request make the status writes of that restart fail.
func TestARunningRestartCountsAgainstANewLimitDespiteAWriteConflict(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.c.StartManager(4*time.Second, 0)
	s.c.Advance(time.Hour)
	editRequest := func() {
		edited := s.c.Objects.Request(s.w.Key).DeepCopy()
		edited.Generation++
		s.c.Put(edited)
	}
	s.w.Timing.Stuck = true
	s.rotate("2")
	s.c.Advance(20 * time.Second)
	other := s.c.Create(v1alpha1.StatefulSet, "other", simulator.WorkloadSpec{Replicas: 3}, simulator.FastTiming)
	s.c.Advance(time.Minute)

	editRequest()
	s.c.Advance(time.Second)
	s.c.EditPolicy("limit", func(p *v1alpha1.KickPolicySpec) { p.Restart.MaxConcurrent = new(int32(1)) })
	s.c.Advance(time.Second)
	other.RequestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.Now), RequestedBy: "alice"})
	s.c.Advance(time.Second)
	editRequest()
	s.c.Advance(time.Minute)
	s.expectRestarts(1)
}

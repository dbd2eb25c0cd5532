package histories

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// I5: the cache does not show the requests yet, and a user's edit makes the next status write of the running restart fail.
func TestAWriteConflictDoesNotFreeTheSlotOfARunningRestart(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	other := s.c.create(v1alpha1.StatefulSet, "other", workloadSpec{replicas: 3}, fastTiming)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.MaxConcurrent = new(int32(1)) })
	const latency = 2 * time.Minute
	leader := s.c.startManager(latency, 0)
	s.c.advance(s.c.ttl + time.Hour) // The requests of the first read expire.
	s.w.timing.stuck = true
	other.timing.stuck = true
	s.rotate("2")
	s.c.advance(latency + time.Second)
	for _, w := range s.c.sortedWorkloads() { // Any event can enqueue a workload before the watch shows its new request.
		leader.restarts.Add(queueKey(w.key))
	}
	s.c.advance(15 * time.Second)
	s.expectRestarts(1)

	for _, w := range s.c.workloads {
		if w.spec.id.stamp != "" {
			w.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.now), RequestedBy: "alice"})
		}
	}
	s.c.advance(time.Minute)
	s.expectRestarts(1)
}

// I5: a policy with a limit is created while a restart runs, and edits of its request make the status writes of that restart fail.
func TestARunningRestartCountsAgainstANewLimitDespiteAWriteConflict(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.c.startManager(4*time.Second, 0)
	s.c.advance(time.Hour)
	editRequest := func() {
		edited := s.c.objects.request(s.w.key).DeepCopy()
		edited.Generation++
		s.c.put(edited)
	}
	s.w.timing.stuck = true
	s.rotate("2")
	s.c.advance(20 * time.Second)
	other := s.c.create(v1alpha1.StatefulSet, "other", workloadSpec{replicas: 3}, fastTiming)
	s.c.advance(time.Minute)

	editRequest()
	s.c.advance(time.Second)
	s.c.editPolicy("limit", func(p *v1alpha1.KickPolicySpec) { p.Restart.MaxConcurrent = new(int32(1)) })
	s.c.advance(time.Second)
	other.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.now), RequestedBy: "alice"})
	s.c.advance(time.Second)
	editRequest()
	s.c.advance(time.Minute)
	s.expectRestarts(1)
}

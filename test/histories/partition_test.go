package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// The Pod below the partition is scheduled just before the change, in the same second.
func TestTheEndOfARequestProvesNothingBelowAPartition(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.startLeader()
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Partition = 1 })
	s.c.Advance(time.Minute)
	s.w.DeletePod(s.w.Live()[0])
	s.c.Advance(900 * time.Millisecond)
	s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-2"})
	s.c.Advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectWaitSince(time.Time{}, "partition")
}

// restartedAbovePartition returns a StatefulSet whose restart has finished, and has left the first Pod stale.
func restartedAbovePartition(t *testing.T) *scenario {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.startLeader()
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Partition = 1 })
	s.rotate("2")
	s.c.Advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	return s
}

// The template is that of the Pod below the partition again, so lowering the partition replaces no Pod.
func TestAPodBelowAPartitionIsRestartedAfterTheAnnotationIsRemoved(t *testing.T) {
	s := restartedAbovePartition(t)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Stamp = "" })
	s.c.Advance(time.Hour)
	s.expectRestarts(1)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Partition = 0 })
	s.c.Advance(time.Hour)
	s.expectFresh()
}

func TestAPodThatWasBelowAPartitionIsAwaitedUnderOnDelete(t *testing.T) {
	s := restartedAbovePartition(t)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) {
		spec.Partition = 0
		spec.OnDelete = true
	})
	s.c.Advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.w.DeletePod(s.w.Live()[0])
	s.c.Advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectRestarts(1)
	s.expectFresh()
}

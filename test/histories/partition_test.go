package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// The Pod below the partition is scheduled just before the change, in the same second.
func TestTheEndOfARequestProvesNothingBelowAPartition(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.startLeader()
	s.w.updateSpec(func(spec *workloadSpec) { spec.partition = 1 })
	s.c.advance(time.Minute)
	s.w.deletePod(s.w.live()[0])
	s.c.advance(900 * time.Millisecond)
	s.c.write(db, map[string]string{"a": contentMark + "-2"})
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectStrictWait(time.Time{}, "partition")
}

// restartedAbovePartition returns a StatefulSet whose restart has finished, and has left the first Pod stale.
func restartedAbovePartition(t *testing.T) *scenario {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.startLeader()
	s.w.updateSpec(func(spec *workloadSpec) { spec.partition = 1 })
	s.rotate("2")
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	return s
}

// The template is that of the Pod below the partition again, so lowering the partition replaces no Pod.
func TestAPodBelowAPartitionIsRestartedAfterTheAnnotationIsRemoved(t *testing.T) {
	s := restartedAbovePartition(t)
	s.w.updateSpec(func(spec *workloadSpec) { spec.id.stamp = "" })
	s.c.advance(time.Hour)
	s.expectRestarts(1)
	s.w.updateSpec(func(spec *workloadSpec) { spec.partition = 0 })
	s.c.advance(time.Hour)
	s.expectFresh()
}

func TestAPodThatWasBelowAPartitionIsAwaitedUnderOnDelete(t *testing.T) {
	s := restartedAbovePartition(t)
	s.w.updateSpec(func(spec *workloadSpec) {
		spec.partition = 0
		spec.onDelete = true
	})
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.w.deletePod(s.w.live()[0])
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectRestarts(1)
	s.expectFresh()
}

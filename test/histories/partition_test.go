package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// The Pod below the partition is scheduled just before the change, in the same second. The judge compares kubectl kick wait with the
// request, which leaves that Pod out of its claim.
func TestTheEndOfARequestProvesNothingBelowAPartition(t *testing.T) {
	s := newScene(t, v1alpha1.StatefulSet, 1)
	s.lead()
	s.w.respec(func(spec *workloadSpec) { spec.partition = 1 })
	s.c.pass(time.Minute)
	s.w.deletePod(s.w.live()[0])
	s.c.pass(900 * time.Millisecond)
	s.c.write(db, map[string]string{"a": contentMark + "-2"})
	s.c.pass(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

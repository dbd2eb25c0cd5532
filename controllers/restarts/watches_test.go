package restarts

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// A former leader may have recorded a restart, and stopped before it set the annotation.
func TestARecordedRestartIsCheckedUntilItIsIssued(t *testing.T) {
	with := func(restart *v1alpha1.Rollout) *v1alpha1.KickRequest {
		return &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseExecuting, CurrentRollout: restart}}
	}
	for name, tc := range map[string]struct {
		before, after *v1alpha1.Rollout
		want          bool
	}{
		"the first restart":     {nil, &v1alpha1.Rollout{Stamp: "1"}, true},
		"a further restart":     {&v1alpha1.Rollout{Stamp: "1", Issued: true}, &v1alpha1.Rollout{Stamp: "2"}, true},
		"the same restart":      {&v1alpha1.Rollout{Stamp: "1"}, &v1alpha1.Rollout{Stamp: "1"}, false},
		"an issued restart":     {nil, &v1alpha1.Rollout{Stamp: "1", Issued: true}, false},
		"a check without stamp": {nil, &v1alpha1.Rollout{}, false},
	} {
		if got := requestUpdateRelevant(with(tc.before), with(tc.after)); got != tc.want {
			t.Errorf("%s: queued %t", name, got)
		}
	}
}

package assess

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

func TestStampState(t *testing.T) {
	const earlier, ours, later, future = "2026-08-06T11:00:00Z", "2026-08-06T12:00:00Z", "2026-08-06T13:00:00Z", "2036-08-06T12:00:00Z"
	for name, tc := range map[string]struct {
		record *v1alpha1.Rollout
		facts  Facts
		want   StampState
	}{
		"nothing is on record":                {nil, Facts{Stamp: earlier}, NoStamp},
		"the request ended without a restart": {&v1alpha1.Rollout{}, Facts{}, NoStamp},
		"it is not written yet":               {&v1alpha1.Rollout{Stamp: ours}, Facts{Stamp: earlier}, Decided},
		"another restart came first":          {&v1alpha1.Rollout{Stamp: ours}, Facts{Stamp: later}, Preempted},
		"only the template shows it":          {&v1alpha1.Rollout{Stamp: ours}, Facts{Stamp: ours}, OnTemplate},
		"only the status shows it":            {&v1alpha1.Rollout{Stamp: ours, Issued: true}, Facts{}, Removed},
		"only this process remembers it":      {&v1alpha1.Rollout{Stamp: ours}, Facts{IssuedStamp: ours}, Removed},
		"another restart followed":            {&v1alpha1.Rollout{Stamp: ours, Issued: true}, Facts{Stamp: later}, Replaced},
		"a future time took its place":        {&v1alpha1.Rollout{Stamp: ours, Issued: true}, Facts{Stamp: future}, Removed},
		"other text took its place":           {&v1alpha1.Rollout{Stamp: ours, Issued: true}, Facts{Stamp: "now"}, Removed},
	} {
		if got := stampStateOf(tc.record, &tc.facts, requeststatus.ParseRFC3339(later)); got != tc.want {
			t.Errorf("%s: state %d, want %d", name, got, tc.want)
		}
	}
}

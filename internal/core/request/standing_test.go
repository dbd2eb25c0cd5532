package request

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestWhereTheStampStands(t *testing.T) {
	const earlier, ours, later, future = "2026-08-06T11:00:00Z", "2026-08-06T12:00:00Z", "2026-08-06T13:00:00Z", "2036-08-06T12:00:00Z"
	for name, tc := range map[string]struct {
		record *v1alpha1.Rollout
		facts  Facts
		want   standing
	}{
		"nothing is on record":                {nil, Facts{Stamp: earlier}, undecided},
		"the request ended without a restart": {&v1alpha1.Rollout{}, Facts{}, undecided},
		"it is not written yet":               {&v1alpha1.Rollout{Stamp: ours}, Facts{Stamp: earlier}, decided},
		"another restart came first":          {&v1alpha1.Rollout{Stamp: ours}, Facts{Stamp: later}, preempted},
		"only the template shows it":          {&v1alpha1.Rollout{Stamp: ours}, Facts{Stamp: ours}, onTemplate},
		"only the status shows it":            {&v1alpha1.Rollout{Stamp: ours, Issued: true}, Facts{}, removed},
		"only this process remembers it":      {&v1alpha1.Rollout{Stamp: ours}, Facts{Issued: ours}, removed},
		"another restart followed":            {&v1alpha1.Rollout{Stamp: ours, Issued: true}, Facts{Stamp: later}, replaced},
		"a future date took its place":        {&v1alpha1.Rollout{Stamp: ours, Issued: true}, Facts{Stamp: future}, removed},
		"other text took its place":           {&v1alpha1.Rollout{Stamp: ours, Issued: true}, Facts{Stamp: "now"}, removed},
	} {
		if got := standingOf(tc.record, &tc.facts, timeOf(later)); got != tc.want {
			t.Errorf("%s: standing %d, want %d", name, got, tc.want)
		}
	}
}

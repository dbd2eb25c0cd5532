package explain

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestTheTextNamesAMissingPermissionOnlyWhereItLimitsTheAnswer(t *testing.T) {
	const owners, pods = "the objects of Flux", "the Pods"
	for decision, want := range map[Decision][3]bool{
		{Action: ActionNothing}: {false, false, true},
		{Action: ActionWait, Reason: v1alpha1.ReasonOutsideSchedule}:  {false, true, true},
		{Action: ActionWait, Reason: v1alpha1.ReasonConcurrencyLimit}: {true, true, true},
		{Action: ActionRestart}: {true, true, true},
	} {
		r := Report{Decision: decision, ForbiddenReads: []string{OtherNamespacesForbidden, owners, pods}, forbiddenGateReads: []string{owners}}
		var out strings.Builder
		if err := r.WriteText(&out); err != nil {
			t.Fatal(err)
		}
		for i, note := range []string{"other namespaces", owners, pods} {
			if strings.Contains(out.String(), note) != want[i] {
				t.Errorf("for %+v, %q should be shown: %t\n%s", decision, note, want[i], &out)
			}
		}
	}
}

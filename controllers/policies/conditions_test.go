package policies

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestReadySaysThatOtherPoliciesLiftASuspension(t *testing.T) {
	const earlierPluginsSearchFor = "spec.suspend has no effect on "
	for unsuspended, want := range map[int32]string{0: "suspended", 1: earlierPluginsSearchFor} {
		status := v1alpha1.KickPolicyStatus{UnsuspendedWorkloads: unsuspended, Conditions: []metav1.Condition{
			newCondition(v1alpha1.ConditionReady, true, v1alpha1.ReasonSuspended, "suspended"),
			scopeExclusive(coverage{workloads: 2, shared: map[string]int{"other": 1}, notSuspended: unsuspended}),
		}}
		reportLiftedSuspension(&status)
		if got := status.Conditions[0].Message; !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want the prefix %q", got, want)
		}
	}
}

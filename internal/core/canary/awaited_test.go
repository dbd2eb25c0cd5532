package canary_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
)

func TestTheLedgerNamesAnAwaitedCanaryUnlessAnotherCanaryMayBeMeant(t *testing.T) {
	secret := func(name string) v1alpha1.SourceChange {
		return v1alpha1.SourceChange{Kind: v1alpha1.Secret, Name: name}
	}
	trial := func(workload, source string, result v1alpha1.TrialResult, second int64) v1alpha1.Trial {
		return v1alpha1.Trial{
			Kind: v1alpha1.Deployment, Name: workload, Change: secret(source), Result: result, StartedAt: metav1.NewMicroTime(time.Unix(second, 0)),
		}
	}
	awaited := trial("web", "db", v1alpha1.TrialFailed, 2)
	status := &v1alpha1.KickRequestStatus{
		Causes: []v1alpha1.SourceChange{secret("db"), secret("ca")}, Gate: &v1alpha1.Gate{Trial: v1alpha1.TrialID(awaited.StartedAt.Time)},
	}
	web := canary.ID{Namespace: "staging", Kind: v1alpha1.Deployment, Name: "web"}.Qualified()
	for name, tc := range map[string]struct {
		trials canary.Trials
		want   string
	}{
		"the only trial":                     {canary.Trials{awaited}, web},
		"no trial":                           {},
		"the same start with another source": {canary.Trials{trial("api", "unused", v1alpha1.TrialFailed, 2), awaited}, web},
		"a success with another change":      {canary.Trials{trial("api", "ca", v1alpha1.TrialPassed, 1), awaited}, web},
		"its own failure with another one":   {canary.Trials{trial("web", "ca", v1alpha1.TrialFailed, 1), awaited}, web},
		"a failure with another change":      {canary.Trials{trial("api", "ca", v1alpha1.TrialFailed, 1), awaited}, ""},
	} {
		if got := canary.AwaitedBy(status, map[string]canary.Trials{"staging": tc.trials}); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

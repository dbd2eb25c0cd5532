package trial_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/trial"
)

func of(workload, source string, second int, result v1alpha1.TrialResult) v1alpha1.Trial {
	at := metav1.NewMicroTime(time.Unix(int64(second), 0))
	return v1alpha1.Trial{Name: workload, Change: v1alpha1.SourceChange{Name: source, ChangedAt: at}, StartedAt: at, Result: result}
}

func TestTheTrialsOfANamespaceAreBoundedAndKeepAFailure(t *testing.T) {
	failure := of("a", "ca", 1, v1alpha1.TrialFailed)
	var own canary.Trials
	for i := range 1500 {
		own = append(own, of("b", fmt.Sprint("source", i), 2+i, v1alpha1.TrialPassed), of("b", "db", 2+i, v1alpha1.TrialFailed))
	}
	kept := trial.Replace(canary.Trials{failure}, canary.ID{Name: "b"}, own)
	if len(kept) != 1+1000+32 || kept[0].Name != "a" {
		t.Errorf("%d trials are kept, and the first is %+v", len(kept), kept[0])
	}
}

// Otherwise two canaries of one moment would write the ledger in turns for ever.
func TestReplacingTrialsByTheSameOnesKeepsTheOrder(t *testing.T) {
	all := canary.Trials{of("a", "db", 1, v1alpha1.TrialPassed), of("b", "db", 1, v1alpha1.TrialPassed)}
	sameName := func(x, y v1alpha1.Trial) bool { return x.Name == y.Name }
	if got := trial.Replace(all, canary.ID{Name: "a"}, all[:1]); !slices.EqualFunc(got, all, sameName) {
		t.Errorf("got %+v", got)
	}
}

func TestADeniedOrPostponedRestartIsNoTrialToMigrate(t *testing.T) {
	for reason, want := range map[string]int{v1alpha1.ReasonStamping: 1, v1alpha1.ReasonRestartDenied: 0, v1alpha1.ReasonAwaitingCanary: 0} {
		phase := cmp.Or(requeststatus.WaitFor(reason).Phase, v1alpha1.PhaseExecuting)
		r := &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{
			Phase: phase, Conditions: requeststatus.Conditions(phase, reason, 0),
			CurrentRollout: &v1alpha1.Rollout{Draft: &v1alpha1.RestartRecord{Sources: []v1alpha1.SourceChange{{Name: "db"}}}},
		}}
		if got := trial.Migrate(nil, []*v1alpha1.KickRequest{r}); len(got) != want {
			t.Errorf("%s: got %+v", reason, got)
		}
	}
}

func TestAResultIsNewOnlyOnce(t *testing.T) {
	trying := canary.Trials{of("a", "db", 1, v1alpha1.TrialTrying)}
	failed := canary.Trials{of("a", "db", 1, v1alpha1.TrialFailed)}
	for name, tc := range map[string]struct {
		before, after canary.Trials
		want          int
	}{
		"a trial begins":        {nil, trying, 0},
		"it fails":              {trying, failed, 1},
		"it stays failed":       {failed, failed, 0},
		"it passes late":        {failed, canary.Trials{of("a", "db", 1, v1alpha1.TrialPassed)}, 1},
		"the next change fails": {failed, append(canary.Trials{of("a", "db", 2, v1alpha1.TrialFailed)}, failed...), 1},
	} {
		if got := trial.NewResults(tc.before, tc.after); len(got) != tc.want {
			t.Errorf("%s: got %v, want %d results", name, got, tc.want)
		}
	}
}

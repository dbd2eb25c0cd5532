package canary

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// A workload whose Pods came after the change counts as fresh. That must not send the next bad change to another workload.
func TestACanaryThatStillCrashesTriesTheNextChangeToo(t *testing.T) {
	at := func(second int64) []v1alpha1.SourceChange {
		return []v1alpha1.SourceChange{{Kind: v1alpha1.Secret, Name: "ca", ChangedAt: metav1.NewMicroTime(time.Unix(second, 0))}}
	}
	peer := &Consumer{ID: ID{Name: "shard"}, Request: &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{
		Phase: v1alpha1.PhaseNoLongerRequired, CurrentRollout: &v1alpha1.Rollout{Stamp: "then", Covers: at(2)},
		History: []v1alpha1.RestartRecord{{Sources: at(1), Result: v1alpha1.ReasonRolloutDeadlineExceeded}},
	}}}
	change := freshness.Changes{{Kind: v1alpha1.Secret, Name: "ca"}: time.Unix(2, 0)}
	for recovered, want := range map[bool]State{false: Failed, true: Aside} {
		peer.Rollout = rollout.State{Replicas: 1, Complete: recovered, Available: recovered}
		if got := peer.peer(change, false, Question{}).State; got != want {
			t.Errorf("recovered: %v, state %d, want %d", recovered, got, want)
		}
	}
}

func TestACanaryThatWaitsForHelmIsHeldOnlyWhileHelmWorks(t *testing.T) {
	change := freshness.Changes{{Kind: v1alpha1.Secret, Name: "ca"}: time.Unix(2, 0)}
	for name, tc := range map[string]struct {
		releasing bool
		want      State
	}{
		"Helm works":          {true, Held},
		"Helm has just ended": {false, Due},
	} {
		peer := &Consumer{Releasing: tc.releasing, Rollout: rollout.State{Replicas: 1, Available: true}, Request: &v1alpha1.KickRequest{}}
		peer.Request.Status.Phase = v1alpha1.PhaseWaitingForGate
		peer.Request.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, Reason: v1alpha1.ReasonHelmInProgress}}
		if got := peer.peer(change, false, Question{Available: true}).State; got != tc.want {
			t.Errorf("%s: state %d, want %d", name, got, tc.want)
		}
	}
}

package canary

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// ofFollower are the peers of a workload that is none of the consumers in these tests.
var ofFollower = &Peers{Self: ID{Name: "follower"}}

func TestACanaryThatWaitsForHelmIsBlockedOnlyWhileHelmRuns(t *testing.T) {
	for name, tc := range map[string]struct {
		helmInProgress bool
		want           State
	}{
		"Helm works":          {true, Blocked},
		"Helm has just ended": {false, AboutToRestart},
	} {
		peer := &Consumer{HelmInProgress: tc.helmInProgress, Rollout: rollout.State{Replicas: 1, Available: true}, Request: &v1alpha1.KickRequest{}}
		peer.Request.Status.Phase = v1alpha1.PhaseWaitingForGate
		peer.Request.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, Reason: v1alpha1.ReasonHelmInProgress}}
		if got := ofFollower.peerOf(candidate{Consumer: peer, changedAt: minute(2)}, bundle, Input{Available: true}).State; got != tc.want {
			t.Errorf("%s: state %d, want %d", name, got, tc.want)
		}
	}
}

func TestOnlyAChangeAfterItsCausesMayFreeTheFollowerOfAFailedCanary(t *testing.T) {
	peer := &Consumer{Request: &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{
		Phase:      v1alpha1.PhaseWaitingForGate,
		Conditions: []metav1.Condition{{Type: v1alpha1.ConditionReady, Reason: v1alpha1.ReasonCanaryFailed}},
		Causes:     []v1alpha1.SourceChange{{Kind: v1alpha1.Secret, Name: "other", ChangedAt: metav1.NewMicroTime(minute(2))}},
	}}}
	for changedAt, want := range map[int]bool{1: false, 3: true} {
		if got := peer.mayBeFreedBy(freshness.Changes{bundle: minute(changedAt)}); got != want {
			t.Errorf("a change at minute %d: %t", changedAt, got)
		}
	}
}

package canary

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// ofFollower are the peers of a workload that is none of the consumers in these tests.
var ofFollower = &Peers{Self: ID{Name: "follower"}}

// A workload whose Pods started after the change counts as fresh. That must not send the next bad change to another workload.
func TestACanaryThatStillCrashesTriesTheNextChangeToo(t *testing.T) {
	at := func(second int64) []v1alpha1.SourceChange {
		return []v1alpha1.SourceChange{{Kind: v1alpha1.Secret, Name: "ca", ChangedAt: metav1.NewMicroTime(time.Unix(second, 0))}}
	}
	peer := &Consumer{ID: ID{Name: "shard"}, Request: &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{
		Phase: v1alpha1.PhaseNoLongerRequired, CurrentRollout: &v1alpha1.Rollout{Stamp: "then", Covers: at(2)},
		History: []v1alpha1.RestartRecord{{Sources: at(1), Result: v1alpha1.ReasonRolloutDeadlineExceeded}},
	}}}
	change := freshness.Changes{{Kind: v1alpha1.Secret, Name: "ca"}: time.Unix(2, 0)}
	for recovered, want := range map[bool]State{false: Failed, true: NotAffected} {
		peer.Rollout = rollout.State{Replicas: 1, Complete: recovered, Available: recovered}
		if got := ofFollower.peerOf(peer, change, Input{}).State; got != want {
			t.Errorf("recovered: %v, state %d, want %d", recovered, got, want)
		}
	}
}

func TestACanaryThatWaitsForHelmIsBlockedOnlyWhileHelmRuns(t *testing.T) {
	change := freshness.Changes{{Kind: v1alpha1.Secret, Name: "ca"}: time.Unix(2, 0)}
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
		if got := ofFollower.peerOf(peer, change, Input{Available: true}).State; got != tc.want {
			t.Errorf("%s: state %d, want %d", name, got, tc.want)
		}
	}
}

func TestACanaryThatIsScaledToZeroDuringItsRestartIsReplaced(t *testing.T) {
	type history = []v1alpha1.RestartRecord
	named := []v1alpha1.SourceChange{{Kind: v1alpha1.Secret, Name: "ca", ChangedAt: metav1.NewMicroTime(time.Unix(2, 0))}}
	emptied := v1alpha1.RestartRecord{Sources: named, Result: v1alpha1.ReasonSucceeded}
	failed := v1alpha1.RestartRecord{Sources: named, Result: v1alpha1.ReasonSucceeded, Failure: "no progress"}
	stuck := v1alpha1.RestartRecord{Sources: named, Result: v1alpha1.ReasonRolloutDeadlineExceeded}
	unnamed := v1alpha1.RestartRecord{Result: v1alpha1.ReasonSucceeded}
	served := v1alpha1.RestartRecord{Result: v1alpha1.ReasonSucceeded, Served: true}
	zero := rollout.State{Complete: true}
	starting := rollout.State{Replicas: 1}
	serving := rollout.State{Replicas: 1, Complete: true, Available: true}
	for name, tc := range map[string]struct {
		history history
		rollout rollout.State
		want    State
	}{
		"at zero":                             {history{emptied}, zero, NotAffected},
		"scaled up again":                     {history{emptied}, starting, NotAffected},
		"scaled up again and serving":         {history{emptied}, serving, NotAffected},
		"its record does not name the source": {history{unnamed}, zero, NotAffected},
		"it had served":                       {history{served}, zero, Passed},
		"a later restart has served":          {history{served, emptied}, zero, Passed},
		"a later restart at zero":             {history{unnamed, emptied}, zero, NotAffected},
		"it had failed":                       {history{failed}, zero, Failed},
		"it had failed and restarts at zero":  {history{unnamed, failed}, zero, Failed},
		"it was stuck and restarted again":    {history{unnamed, stuck}, zero, Failed},
		"it had failed and recovers":          {history{failed}, serving, Passed},
	} {
		peer := &Consumer{HasCanaryLabel: true, Rollout: tc.rollout, Request: &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{
			Phase: v1alpha1.PhaseSucceeded, CurrentRollout: &v1alpha1.Rollout{Stamp: "then", Issued: true, Covers: named}, History: tc.history,
		}}}
		if got := ofFollower.peerOf(peer, requeststatus.Changes(named), Input{Available: true}).State; got != tc.want {
			t.Errorf("%s: state %d, want %d", name, got, tc.want)
		}
	}
}

// A restart for an earlier change covers a later change when it ends. Another workload may have become the canary for that change by then.
func TestARestartFromBeforeAChangeIsAnAttemptOnlyFromItsEnd(t *testing.T) {
	second := func(n int64) metav1.MicroTime { return metav1.NewMicroTime(time.Unix(n, 0)) }
	covers := []v1alpha1.SourceChange{{Kind: v1alpha1.Secret, Name: "ca", ChangedAt: second(20)}}
	for name, tc := range map[string]struct {
		record v1alpha1.RestartRecord
		want   int64
	}{
		"it began before the change":       {v1alpha1.RestartRecord{StartedAt: second(10), EndedAt: new(second(40))}, 40},
		"it began after the change":        {v1alpha1.RestartRecord{StartedAt: second(30), EndedAt: new(second(40))}, 30},
		"its record omits some sources":    {v1alpha1.RestartRecord{StartedAt: second(19), EndedAt: new(second(40)), SourcesOmitted: 1}, 19},
		"its record lists the change":      {v1alpha1.RestartRecord{StartedAt: second(19), EndedAt: new(second(40)), Sources: covers}, 19},
		"it continues after it had failed": {v1alpha1.RestartRecord{StartedAt: second(10)}, 10},
	} {
		consumer := &Consumer{Rollout: rollout.State{Replicas: 1}, Request: &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{
			Phase: v1alpha1.PhaseFailed, CurrentRollout: &v1alpha1.Rollout{Stamp: "then", Issued: true, Covers: covers},
			History: []v1alpha1.RestartRecord{tc.record},
		}}}
		if got := ofFollower.peerOf(consumer, requeststatus.Changes(covers), Input{}).RestartedAt.Unix(); got != tc.want {
			t.Errorf("%s: the attempt counts from second %d, want %d", name, got, tc.want)
		}
	}
}

func TestAWorkloadThatStillCrashesIsAnAttemptOnlyFromTheEndOfItsRequest(t *testing.T) {
	second := func(n int64) metav1.MicroTime { return metav1.NewMicroTime(time.Unix(n, 0)) }
	at := func(n int64) []v1alpha1.SourceChange {
		return []v1alpha1.SourceChange{{Kind: v1alpha1.Secret, Name: "ca", ChangedAt: second(n)}}
	}
	consumer := &Consumer{Rollout: rollout.State{Replicas: 1}, Request: &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{
		Phase: v1alpha1.PhaseNoLongerRequired, CompletedAt: new(second(90)), CurrentRollout: &v1alpha1.Rollout{Stamp: "then", Covers: at(50)},
		History: []v1alpha1.RestartRecord{{Sources: at(1), StartedAt: second(2), EndedAt: new(second(30)), Result: v1alpha1.ReasonRolloutFailed}},
	}}}
	if got := ofFollower.peerOf(consumer, requeststatus.Changes(at(50)), Input{}).RestartedAt.Unix(); got != 90 {
		t.Errorf("the attempt counts from second %d, want 90", got)
	}
}

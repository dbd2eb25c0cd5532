package request_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// replacingPods is a workload with one new Pod that is not ready, two seconds after its restart.
func replacingPods(t *testing.T, canary, onDelete bool) *fixture {
	t.Helper()
	f := restartedWithSoakTime(t, canary, 2)
	f.facts.Rollout = rollout.State{Replicas: 2, Missing: 2, OnDelete: onDelete}
	f.pods[0].Name = "web-a"
	f.pods[0].NotReady = true
	return f
}

func TestOnlyACanaryRecordsTheCrashesOfARolloutThatTookOver(t *testing.T) {
	for _, canary := range []bool{true, false} {
		f := replacingPods(t, canary, false)
		state := f.facts.Rollout
		f.advance(10)
		f.restartWithKubectl()
		f.complete()
		f.facts.Rollout = state
		f.pods[0].NotReady = true
		step := f.decide()
		if rechecksSoon := !step.RecheckAt.After(f.now.Add(30 * time.Second)); canary && !rechecksSoon {
			t.Errorf("the Pods of the canary are checked again at %s", step.RecheckAt)
		}
		if record := f.status.History[0]; record.Result != v1alpha1.ResultSuperseded || record.Failure != "" {
			t.Errorf("canary %t: before the crash, the record is %+v", canary, record)
		}
		f.pods[0].Crashing = true
		f.expectAfter(1, v1alpha1.ReasonRolloutInProgress)
		if failure := f.status.History[0].Failure; (failure != "") != canary {
			t.Errorf("canary %t: the failure is %q", canary, failure)
		}
	}
}

func TestARestartWithOnDeleteIsBlockedByANewPod(t *testing.T) {
	for _, canary := range []bool{true, false} {
		f := replacingPods(t, canary, true)
		f.expectAfter(f.facts.Policy.RolloutDeadline().Seconds()-1, v1alpha1.ReasonAwaitingManualReplacement)
		f.expectAfter(1, v1alpha1.ReasonRolloutBlocked)
		if requeststatus.Restarting(&f.status) {
			t.Errorf("canary %t: the restart counts toward the concurrency limits", canary)
		}
		f.pods[0].NotReady = false
		f.expectAfter(1, v1alpha1.ReasonAwaitingManualReplacement)
		if f.status.CurrentRollout.BlockedOnDelete {
			t.Errorf("canary %t: the restart stays blocked", canary)
		}
	}
}

package request_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// manageBy puts the workload under one policy.
func (f *fixture) manageBy(spec v1alpha1.KickPolicySpec) {
	parsed, _ := policy.Parse(&v1alpha1.KickPolicy{Name: "all", Spec: spec})
	f.facts.Policy = policy.EffectiveFor([]policy.Policy{parsed}, policy.Workload{Kind: v1alpha1.Deployment})
}

func durationOf(d time.Duration) *v1alpha1.Duration { return &v1alpha1.Duration{Duration: d} }

// frozen is a policy whose windows are closed all day.
func frozen() v1alpha1.KickPolicySpec {
	return v1alpha1.KickPolicySpec{Schedule: v1alpha1.Schedule{Windows: []v1alpha1.Window{
		{Kind: v1alpha1.WindowDeny, Cron: "0 0 * * *", Duration: "23h"},
	}}}
}

func (f *fixture) requestManualRestart(by string, override bool) {
	f.facts.Manual = &v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(f.now), RequestedBy: by, Override: override}
}

func TestARestartWaitsForTheConcurrencyLimit(t *testing.T) {
	f := newFixture(t)
	f.limitReached = "as many as permitted"
	f.decide()
	f.limitReached = ""
	f.kick()
	f.expect("WaitingForGate/ConcurrencyLimit", "Executing/Stamping")
}

func TestStaleAndFreshPodsUnderADryRun(t *testing.T) {
	t.Run("stale ones would be restarted", func(t *testing.T) {
		f := newFixture(t)
		f.manageBy(v1alpha1.KickPolicySpec{DryRun: true})
		f.decide()
		f.facts.Changes[db] = at(100)
		f.decide()
		f.manage(false)
		f.kick()
		f.expect("WaitingForGate/DryRun", "WaitingForGate/DryRun", "Executing/Stamping")
	})
	t.Run("fresh ones need no restart", func(t *testing.T) {
		f := newFixture(t)
		f.manageBy(v1alpha1.KickPolicySpec{DryRun: true})
		f.startPods(61)
		f.decide()
		f.expect("NoLongerRequired/AlreadyFresh")
	})
}

func TestAChangeDuringARolloutUnderAClosedDryRunNamesTheWindows(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.facts.Changes[db] = at(70)
	f.advance(10)
	f.complete()
	f.startPods(61)
	spec := frozen()
	spec.DryRun = true
	f.manageBy(spec)
	f.decide()
	f.expect("Executing/Stamping", "WaitingForGate/DryRun")
	if got := f.status.Gate.Message; !strings.Contains(got, "OutsideSchedule") {
		t.Errorf("says %q", got)
	}
}

func TestStalePodsAreKeptWhileARequiredSourceIsMissing(t *testing.T) {
	f := newFixture(t)
	f.facts.Missing = []string{"the key password of secret/db"}
	f.decide()
	f.facts.Missing = nil
	f.kick()
	f.expect("WaitingForGate/MissingSource", "Executing/Stamping")
}

func TestManualRestart(t *testing.T) {
	// upToDate is a workload whose Pods have the last change.
	upToDate := func(t *testing.T, spec v1alpha1.KickPolicySpec) *fixture {
		f := newFixture(t)
		f.startPods(61)
		f.decide()
		f.manageBy(spec)
		f.steps = nil
		f.advance(60)
		return f
	}
	t.Run("restarts the workload", func(t *testing.T) {
		f := upToDate(t, v1alpha1.KickPolicySpec{Restart: v1alpha1.Restart{QuietPeriod: durationOf(time.Minute), MaxQuiet: durationOf(time.Hour)}})
		f.requestManualRestart("alice", false)
		f.kick()
		if cause := f.status.Causes[0]; cause.Kind != v1alpha1.Manual || cause.Name != "alice" || len(f.status.Causes) != 1 {
			t.Errorf("causes %v", f.status.Causes)
		}
		f.advance(5)
		f.complete()
		f.decide()
		f.decide()
		f.expect("Executing/Stamping", "Succeeded/Succeeded", "Succeeded/Succeeded")
	})
	t.Run("is not needed when the Pods started later", func(t *testing.T) {
		f := upToDate(t, v1alpha1.KickPolicySpec{})
		f.requestManualRestart("alice", false)
		f.advance(10)
		f.complete()
		f.decide()
		f.expect("NoLongerRequired/AlreadyFresh")
	})
	t.Run("can be requested again", func(t *testing.T) {
		f := upToDate(t, v1alpha1.KickPolicySpec{Restart: v1alpha1.Restart{MinInterval: durationOf(time.Hour)}})
		for range 2 {
			f.requestManualRestart("alice", false)
			f.kick()
			f.advance(5)
			f.complete()
			f.decide()
			f.advance(5)
		}
		f.expect("Executing/Stamping", "Succeeded/Succeeded", "Executing/Stamping", "Succeeded/Succeeded")
	})
	t.Run("waits for windows", func(t *testing.T) {
		f := upToDate(t, frozen())
		f.requestManualRestart("alice", false)
		f.decide()
		f.expect("WaitingForGate/OutsideSchedule")
	})
	t.Run("bypasses windows by override, and only once", func(t *testing.T) {
		f := upToDate(t, frozen())
		f.requestManualRestart("alice", true)
		f.kick()
		f.advance(5)
		f.complete()
		f.decide()
		f.advance(5)
		f.facts.Changes[db] = f.now
		f.decide()
		f.expect("Executing/Stamping", "Succeeded/Succeeded", "WaitingForGate/OutsideSchedule")
	})
	t.Run("bypasses windows by override after a kill between decision and stamp", func(t *testing.T) {
		f := upToDate(t, frozen())
		f.requestManualRestart("alice", true)
		f.decide()
		f.advance(5)
		f.kick()
		f.expect("Executing/Stamping", "Executing/Stamping")
	})
	t.Run("once made, overrides nothing for a later change whose restart is decided and denied", func(t *testing.T) {
		f := upToDate(t, v1alpha1.KickPolicySpec{})
		f.requestManualRestart("alice", true)
		f.kick()
		f.decide()
		f.complete()
		f.startPods(f.now.Sub(at(0)).Seconds() + 1)
		f.advance(10)
		f.decide()
		f.facts.Changes = freshness.Changes{db: f.now}
		f.advance(1)
		denied := f.decide()
		f.facts.Denial = assess.Denial{Stamp: denied.Stamp, Message: "forbidden", Until: f.now.Add(time.Minute)}
		f.decide()
		f.manageBy(frozen())
		f.decide()
		f.expect("Executing/Stamping", "Executing/RollingOut", "Succeeded/Succeeded", "Executing/Stamping", "Executing/RestartDenied",
			"WaitingForGate/OutsideSchedule")
	})
	t.Run("overrides nothing without the webhook, and says so", func(t *testing.T) {
		f := upToDate(t, frozen())
		f.settings.OverrideUnchecked = true
		f.requestManualRestart("alice", true)
		f.decide()
		f.expect("WaitingForGate/OutsideSchedule")
		if !strings.Contains(f.status.Gate.Message, "override is ignored") {
			t.Errorf("message %q", f.status.Gate.Message)
		}
	})
	t.Run("is made without the webhook, once nothing blocks it", func(t *testing.T) {
		f := upToDate(t, v1alpha1.KickPolicySpec{})
		f.settings.OverrideUnchecked = true
		f.requestManualRestart("alice", true)
		f.kick()
		f.expect("Executing/Stamping")
	})
	t.Run("does not blame the override for what it would not bypass", func(t *testing.T) {
		f := upToDate(t, v1alpha1.KickPolicySpec{Suspend: true})
		f.settings.OverrideUnchecked = true
		f.requestManualRestart("alice", true)
		f.decide()
		f.expect("WaitingForGate/PolicySuspended")
		if strings.Contains(f.status.Gate.Message, "override") {
			t.Errorf("message %q", f.status.Gate.Message)
		}
	})
	t.Run("does not restart a workload that no policy manages", func(t *testing.T) {
		f := upToDate(t, v1alpha1.KickPolicySpec{})
		f.facts.Policy = policy.Effective{}
		f.status = v1alpha1.KickRequestStatus{}
		f.requestManualRestart("alice", true)
		f.decide()
		f.expect("NoLongerRequired/NotManaged")
	})
}

func TestThePolicySaysHowLongARolloutMayTake(t *testing.T) {
	f := newFixture(t)
	f.manageBy(v1alpha1.KickPolicySpec{Restart: v1alpha1.Restart{RolloutDeadline: durationOf(time.Minute)}})
	f.kick()
	f.decide()
	f.advance(60)
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Failed/RolloutDeadlineExceeded")
}

func TestARolloutThatHasNotBegunIsNotOverdue(t *testing.T) {
	f := newFixture(t)
	f.manageBy(v1alpha1.KickPolicySpec{Restart: v1alpha1.Restart{RolloutDeadline: durationOf(time.Minute)}})
	f.kick()
	f.decide()
	f.advance(60)
	started := f.revision
	f.revision = rollout.Revision{} // somebody has just changed the template again
	if step := f.decide(); !step.RecheckAt.After(f.now) {
		t.Errorf("rechecks at %s, want later than %s", step.RecheckAt, f.now)
	}
	f.revision = started
	f.decide()
	f.advance(60)
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Executing/RollingOut", "Executing/RollingOut", "Failed/RolloutDeadlineExceeded")
}

func TestAnotherStuckRolloutBlocksAChangeUntilTheRolloutDeadline(t *testing.T) {
	f := newFixture(t)
	f.manageBy(v1alpha1.KickPolicySpec{Restart: v1alpha1.Restart{RolloutDeadline: durationOf(2 * time.Minute)}})
	f.facts.Rollout = rollout.State{Message: "stuck"}
	f.decide()
	f.advance(60)
	f.kick()
	f.expect("WaitingForRollout/RolloutInProgress", "Executing/Stamping")
}

func TestCausesNameTheConsumedKeysThatChanged(t *testing.T) {
	f := newFixture(t)
	f.facts.Keys = map[sourceref.Source]map[string]time.Time{db: {"user": at(0), "password": at(60)}}
	f.kick()
	if diff := cmp.Diff([]string{"password"}, f.status.Causes[0].Keys); diff != "" {
		t.Errorf("keys (-want +got):\n%s", diff)
	}
	f.advance(5)
	f.complete()
	f.decide()
	f.advance(5)
	f.facts.Keys[db] = map[string]time.Time{"user": at(70), "password": at(71), "host": at(0)}
	f.facts.Changes[db] = at(71)
	f.kick()
	if diff := cmp.Diff([]string{"password", "user"}, f.status.Causes[0].Keys); diff != "" {
		t.Errorf("keys since the last restart (-want +got):\n%s", diff)
	}
}

func TestARemovedStampIsWrittenAgainWithoutRegardToTheInterval(t *testing.T) {
	f := newFixture(t)
	f.manage(false, v1alpha1.Restart{MinInterval: durationOf(time.Hour)})
	f.kick()
	f.decide()
	f.facts.Stamp = ""
	f.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
	f.facts.Rollout = rollout.State{Complete: true}
	f.decide()
	f.advance(10)
	f.kick()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Executing/Stamping", "Executing/Stamping")
}

// The clock that wrote the last stamp may be slightly ahead of this clock.
func TestTheIntervalIsKeptAcrossClocksThatDiffer(t *testing.T) {
	for ahead, restarted := range map[int]bool{5: false, 3600: true} {
		t.Run(fmt.Sprintf("by %d seconds", ahead), func(t *testing.T) {
			f := newFixture(t)
			f.manage(false, v1alpha1.Restart{MinInterval: durationOf(time.Hour)})
			f.facts.Stamp = f.now.Add(time.Duration(ahead) * time.Second).Format(time.RFC3339Nano)
			if step := f.decide(); (step.Stamp != "") != restarted {
				t.Errorf("stamps %q, and says %s", step.Stamp, f.reason())
			}
		})
	}
}

// A restart that was denied for a while is written with the timestamp of its decision.
func TestTheMinimumIntervalCountsFromWhenTheStampWasWritten(t *testing.T) {
	f := newFixture(t)
	f.manage(false, v1alpha1.Restart{MinInterval: durationOf(time.Minute)})
	denied := f.decide()
	f.facts.Denial = assess.Denial{Stamp: denied.Stamp, Message: "forbidden", Until: f.now.Add(time.Minute)}
	f.decide()
	f.advance(61)
	f.kick()
	f.decide()
	f.complete()
	f.decide()
	f.advance(2)
	f.facts.Changes[db] = f.now
	f.decide()
	f.advance(60)
	f.kick()
	f.expect("Executing/Stamping", "Executing/RestartDenied", "Executing/RestartDenied", "Executing/RollingOut", "Succeeded/Succeeded",
		"WaitingForGate/MinInterval", "Executing/Stamping")
}

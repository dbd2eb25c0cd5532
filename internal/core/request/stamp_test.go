package request_test

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Somebody rolls out a template while the workload is older than the deadline: before the controller has made a revision
// of it nothing tells how long the rollout has been going on, and that is no sign of a long time.
func TestARolloutThatHasNotBegunYetIsWaitedFor(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout = rollout.State{Message: "the controller has not seen the present spec yet"}
	f.revision = rollout.Revision{}
	f.advance(3600)
	if step := f.decide(); step.Stamp != "" {
		t.Errorf("stamped %s into a rollout that begins", step.Stamp)
	}
	f.expect("WaitingForRollout/RolloutInProgress")
}

func TestAKillBetweenDecisionAndStampWritesTheSameStampOnce(t *testing.T) {
	f := newFixture(t)
	first := f.decide()
	f.advance(30) // killed here; a successor takes over
	second := f.decide()
	if first.Stamp == "" || second.Stamp != first.Stamp {
		t.Errorf("the successor stamps %q after %q", second.Stamp, first.Stamp)
	}
}

func TestAKillBetweenDecisionAndStampOverAStuckRolloutWritesTheSameStamp(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout = rollout.State{Message: "stuck"}
	f.advance(3600)
	f.decide()
	f.advance(10)
	first := f.decide()
	f.advance(30) // killed here; a successor takes over
	second := f.decide()
	if first.Stamp == "" || second.Stamp != first.Stamp {
		t.Errorf("the successor stamps %q after %q", second.Stamp, first.Stamp)
	}
}

func TestADecisionThatWasNotIssuedIsCheckedAgain(t *testing.T) {
	f := newFixture(t)
	f.decide()
	f.complete() // a native rollout came first
	f.startPods(70)
	f.advance(30)
	f.decide()
	f.expect("Executing/Stamping", "NoLongerRequired/AlreadyFresh")
}

func TestADecisionThatWasNotIssuedCoversNothing(t *testing.T) {
	f := newFixture(t)
	f.decide()
	managed := f.facts.Policy
	f.facts.Policy = policy.Effective{}
	f.decide()
	f.facts.Policy = managed
	f.kick()
	f.expect("Executing/Stamping", "NoLongerRequired/NotManaged", "Executing/Stamping")
}

// A Pod that was lost makes an old rollout incomplete again; its replacement reads the current content.
func TestAnIncompleteRolloutWithUpToDatePodsIsAwaited(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout = rollout.State{Message: "0 of 1 replicas are available"}
	f.advance(3600)
	f.startPods(3660)
	if step := f.decide(); step.Stamp != "" {
		t.Errorf("stamped %s, and the Pod is up to date", step.Stamp)
	}
	f.expect("WaitingForRollout/RolloutInProgress")
}

func TestAStampThatIsRemovedIsIssuedAgainAFewTimes(t *testing.T) {
	f := newFixture(t)
	for range 4 {
		f.kick()
		f.decide()
		f.complete()
		f.startPods(1)
		f.facts.Stamp = "" // somebody resets the template, and the old ReplicaSet comes back
		f.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
		f.decide()
		f.advance(600)
	}
	f.decide()
	if got := f.steps[len(f.steps)-1]; got != "Failed/StampRemoved" {
		t.Errorf("ends in %s after %d stamps", got, len(f.stamps))
	}
	if len(f.stamps) != 4 {
		t.Errorf("%d stamps, want the first and three more", len(f.stamps))
	}
	f.advance(600)
	f.decide()
	if got := f.steps[len(f.steps)-1]; got != "Failed/StampRemoved" {
		t.Errorf("goes on with %s", got)
	}
}

func TestAStampIsGivenUpWithoutAnotherPause(t *testing.T) {
	f := newFixture(t)
	for _, pause := range []float64{10, 30, 90, 0} {
		f.kick()
		f.decide()
		f.complete()
		f.startPods(1)
		f.facts.Stamp = ""
		f.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
		f.decide()
		f.advance(pause)
	}
	f.decide()
	if got := f.steps[len(f.steps)-1]; got != "Failed/StampRemoved" {
		t.Errorf("is in %s", got)
	}
}

// The causes of a wait are set at once, and not at the next reconcile: the fixture checks that a repeated step decides the same.
func TestAChangeAfterARemovedStampIsNamedWhileItWaits(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.decide()
	f.facts.Stamp = ""
	f.facts.Changes[db] = at(65)
	f.revision.CreatedAt = at(64)
	f.advance(60)
	f.decide()
	if got := f.status.Causes; len(got) != 1 || !got[0].ChangedAt.Time.Equal(at(65)) {
		t.Errorf("the causes are %v", got)
	}
	f.expect("Executing/Stamping", "Executing/RollingOut", "WaitingForRollout/RolloutInProgress")
}

func TestAStampRemovedFromFreshPodsIsLeftAlone(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.decide()
	f.advance(600)
	f.complete()
	f.facts.Stamp = ""
	f.decide()
	if got := f.steps[len(f.steps)-1]; got != "NoLongerRequired/AlreadyFresh" {
		t.Errorf("ends in %s", got)
	}
}

// A replica that does not know yet about the new leader finds a recorded restart that was not made, and a later stamp on the template.
// Writing the old stamp would be a second restart for the same change.
func TestARestartOnRecordIsNotWrittenOverALaterOne(t *testing.T) {
	f := newFixture(t)
	first := f.decide()
	f.advance(60)
	f.facts.Stamp = f.now.Add(-time.Second).Format(time.RFC3339Nano)
	if step := f.decide(); step.Stamp == first.Stamp {
		t.Error("the restart on record is written without a new decision")
	}
	if got := f.status.CurrentRollout.Stamp; got == first.Stamp {
		t.Error("the record that has to be stored first is the old one")
	}
}

// Whoever removed the stamp, or another one, puts it back between the decision to write it again and the write. That rollout is not
// KICK's, so only its Pods can show that they have the change.
func TestARemovedStampThatIsBackIsNotWrittenAgain(t *testing.T) {
	f := newFixture(t)
	f.kick()
	first := f.facts.Stamp
	f.decide()
	f.facts.Stamp = ""
	f.facts.IssuedStamp = first
	f.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
	f.complete()
	f.startPods(1)
	f.advance(20)
	if retried := f.decide(); retried.Stamp == "" || retried.Stamp == first {
		t.Fatalf("stamps %q", retried.Stamp)
	}
	f.issue(first)
	f.decide()
	f.advance(1)
	f.complete()
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Executing/Stamping",
		"WaitingForRollout/RolloutInProgress", "NoLongerRequired/AlreadyFresh")
}

func TestADeniedStampIsReportedAndRetriedSlowly(t *testing.T) {
	f := newFixture(t)
	first := f.decide()
	f.facts.Denial = assess.Denial{Stamp: first.Stamp, Message: "forbidden: no permission to patch", Until: at(121)}
	step := f.decide()
	if step.Stamp != "" || !step.RecheckAt.Equal(at(121)) {
		t.Errorf("stamp %q, recheck at %s", step.Stamp, step.RecheckAt)
	}
	if !meta.IsStatusConditionTrue(f.status.Conditions, v1alpha1.ConditionStalled) {
		t.Error("not Stalled")
	}
	f.now = at(121)
	if retried := f.decide(); retried.Stamp != first.Stamp {
		t.Errorf("tries %q, want the decided stamp %q", retried.Stamp, first.Stamp)
	}
	f.expect("Executing/Stamping", "Executing/RestartDenied", "Executing/RestartDenied")
}

func TestTheStampIsNeverTheOneOnTheTemplate(t *testing.T) {
	f := newFixture(t)
	f.now = f.now.Add(time.Millisecond)
	f.facts.Stamp = f.now.Format(time.RFC3339Nano)
	if step := f.decide(); step.Stamp == f.facts.Stamp || step.Stamp == "" {
		t.Errorf("stamp %q would roll nothing", step.Stamp)
	}
}

func TestTheStampHasAFractionEvenOnAFullSecond(t *testing.T) {
	stamp := newFixture(t).decide().Stamp
	if at, err := time.Parse(time.RFC3339Nano, stamp); err != nil || at.Nanosecond() == 0 {
		t.Errorf("stamp %q looks like one of kubectl: %v", stamp, err)
	}
}

func TestAnExternalStampProvesNothing(t *testing.T) {
	for name, stamp := range map[string]string{"in the future": "2100-01-01T00:00:00Z", "no time at all": "yesterday"} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.facts.Stamp = stamp
			f.kick()
		})
	}
}

func TestARolloutIsRecheckedWhenItStallsAndAtItsDeadline(t *testing.T) {
	f := newFixture(t)
	f.facts.CreatedAt = at(50)
	f.facts.Rollout = rollout.State{Message: "stuck"}
	for _, want := range []time.Time{at(50 + 60), at(50 + 6*60), at(50 + 11*60), at(50 + 15*60)} {
		f.now = f.decide().RecheckAt
		if !f.now.Equal(want) {
			t.Errorf("recheck at %s, want %s", f.now, want)
		}
	}
}

func TestADenialIsForgottenWithTheRestartItWasAbout(t *testing.T) {
	f := newFixture(t)
	first := f.decide()
	f.facts.Denial = assess.Denial{Stamp: first.Stamp, Message: "forbidden", Until: at(121)}
	f.decide()
	f.complete() // somebody restarts manually
	f.startPods(70)
	f.advance(10)
	f.decide()
	f.facts.Changes = freshness.Changes{db: f.now}
	f.advance(1)
	f.kick()
	f.expect("Executing/Stamping", "Executing/RestartDenied", "NoLongerRequired/AlreadyFresh", "Executing/Stamping")
}

// A closed gate between two attempts does not reset the count.
func TestAttemptsAreCountedAcrossAClosedGate(t *testing.T) {
	f := newFixture(t)
	for range 4 {
		f.kick()
		f.decide()
		f.complete()
		f.startPods(1)
		f.facts.Stamp = ""
		f.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
		f.decide()
		f.advance(600)
		f.manage(true)
		f.decide()
		f.manage(false)
	}
	f.decide()
	if got := f.steps[len(f.steps)-1]; got != "Failed/StampRemoved" {
		t.Errorf("ends in %s after %d stamps", got, len(f.stamps))
	}
}

// I5: the gate is asked again for a change that comes while a restart is rolling out.
func TestAChangeDuringTheRolloutWaitsForTheGate(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.advance(1)
	f.facts.Changes = freshness.Changes{db: f.now}
	f.manage(true)
	f.advance(1)
	f.complete()
	f.startPods(61)
	if step := f.decide(); step.Stamp != "" {
		t.Errorf("stamped %s past a closed gate", step.Stamp)
	}
	f.manage(false)
	f.kick()
	f.expect("Executing/Stamping", "WaitingForGate/PolicySuspended", "Executing/Stamping")
}

// I5: a Deployment that is paused when KICK's own restart is complete is not stamped for the change that came meanwhile.
func TestAChangeDuringTheRolloutWaitsForTheResume(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.advance(1)
	f.facts.Changes = freshness.Changes{db: f.now}
	f.complete()
	f.startPods(61)
	f.facts.Rollout.Paused = true
	if step := f.decide(); step.Stamp != "" {
		t.Errorf("stamped %s while it is paused", step.Stamp)
	}
	f.facts.Rollout.Paused = false
	f.kick()
	f.expect("Executing/Stamping", "WaitingForRollout/Paused", "Executing/Stamping")
}

func TestPodsThatWereReplacedDuringAWaitNeedNoRestart(t *testing.T) {
	f := newFixture(t)
	f.manage(true)
	f.decide()
	f.manage(false)
	f.startPods(61)
	f.decide()
	f.expect("WaitingForGate/PolicySuspended", "NoLongerRequired/AlreadyFresh")
}

// A cache that does not show the stamp yet is no sign that it was not issued.
func TestADecidedRestartNeedsALiveRead(t *testing.T) {
	f := newFixture(t)
	f.kick()
	late := f.facts
	late.Stamp = ""
	late.IssuedStamp = ""
	if step := request.Next(f.status, late, settings, f.now); step.Need != assess.NeedLive {
		t.Errorf("decides on a cache: need %v, stamp %q", step.Need, step.Stamp)
	}
}

// A clock that is set during the wait for a window is noticed within a minute.
func TestAClosedWindowIsRecheckedPeriodically(t *testing.T) {
	f := newFixture(t)
	parsed, _ := policy.Parse(&v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{Schedule: v1alpha1.Schedule{
		Windows: []v1alpha1.Window{{Kind: v1alpha1.WindowAllow, Cron: "0 20 * * *", Duration: "1h"}},
	}}})
	f.facts.Policy = policy.EffectiveFor([]policy.Policy{parsed}, policy.Workload{Kind: v1alpha1.Deployment})
	if step := f.decide(); !step.RecheckAt.Equal(f.now.Add(time.Minute)) {
		t.Errorf("rechecks at %s", step.RecheckAt)
	}
	if got := f.status.Gate; got == nil || got.RequeueAt != "2026-08-06T20:00:00Z" {
		t.Errorf("gate %+v", got)
	}
	f.now = at(8*3600 - 40)
	if step := f.decide(); !step.RecheckAt.Equal(at(8 * 3600)) {
		t.Errorf("in the last minute it rechecks at %s, want the opening", step.RecheckAt)
	}
	f.now = at(8 * 3600)
	f.kick()
	if f.status.Gate != nil {
		t.Errorf("a restart that runs shows gate %v", f.status.Gate)
	}
}

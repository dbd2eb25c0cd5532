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
	w := newFixture(t)
	w.facts.Rollout = rollout.State{Message: "the controller has not seen the present spec yet"}
	w.revision = rollout.Revision{}
	w.advance(3600)
	if step := w.decide(); step.Stamp != "" {
		t.Errorf("stamped %s into a rollout that begins", step.Stamp)
	}
	w.expect("WaitingForRollout/RolloutInProgress")
}

func TestAKillBetweenDecisionAndStampWritesTheSameStampOnce(t *testing.T) {
	w := newFixture(t)
	first := w.decide()
	w.advance(30) // killed here; a successor takes over
	second := w.decide()
	if first.Stamp == "" || second.Stamp != first.Stamp {
		t.Errorf("the successor stamps %q after %q", second.Stamp, first.Stamp)
	}
}

func TestAKillBetweenDecisionAndStampOverAStuckRolloutWritesTheSameStamp(t *testing.T) {
	w := newFixture(t)
	w.facts.Rollout = rollout.State{Message: "stuck"}
	w.advance(3600)
	w.decide()
	w.advance(10)
	first := w.decide()
	w.advance(30) // killed here; a successor takes over
	second := w.decide()
	if first.Stamp == "" || second.Stamp != first.Stamp {
		t.Errorf("the successor stamps %q after %q", second.Stamp, first.Stamp)
	}
}

func TestADecisionThatWasNotIssuedIsCheckedAgain(t *testing.T) {
	w := newFixture(t)
	w.decide()
	w.complete() // a native rollout came first
	w.startPods(70)
	w.advance(30)
	w.decide()
	w.expect("Executing/Stamping", "NoLongerRequired/AlreadyFresh")
}

func TestADecisionThatWasNotIssuedCoversNothing(t *testing.T) {
	w := newFixture(t)
	w.decide()
	managed := w.facts.Policy
	w.facts.Policy = policy.Effective{}
	w.decide()
	w.facts.Policy = managed
	w.kick()
	w.expect("Executing/Stamping", "NoLongerRequired/NotManaged", "Executing/Stamping")
}

// A Pod that was lost makes an old rollout incomplete again; its successor reads the present content.
func TestAnIncompleteRolloutWithUpToDatePodsIsAwaited(t *testing.T) {
	w := newFixture(t)
	w.facts.Rollout = rollout.State{Message: "0 of 1 replicas are available"}
	w.advance(3600)
	w.startPods(3660)
	if step := w.decide(); step.Stamp != "" {
		t.Errorf("stamped %s, and the Pod carries the change", step.Stamp)
	}
	w.expect("WaitingForRollout/RolloutInProgress")
}

func TestAStampThatIsRemovedIsIssuedAgainAFewTimes(t *testing.T) {
	w := newFixture(t)
	for range 4 {
		w.kick()
		w.decide()
		w.complete()
		w.startPods(1)
		w.facts.Stamp = "" // somebody resets the template, and the old ReplicaSet comes back
		w.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
		w.decide()
		w.advance(600)
	}
	w.decide()
	if got := w.steps[len(w.steps)-1]; got != "Failed/StampRemoved" {
		t.Errorf("ends in %s after %d stamps", got, len(w.stamps))
	}
	if len(w.stamps) != 4 {
		t.Errorf("%d stamps, want the first and three more", len(w.stamps))
	}
	w.advance(600)
	w.decide()
	if got := w.steps[len(w.steps)-1]; got != "Failed/StampRemoved" {
		t.Errorf("goes on with %s", got)
	}
}

func TestAStampIsGivenUpWithoutAnotherPause(t *testing.T) {
	w := newFixture(t)
	for _, pause := range []float64{10, 30, 90, 0} {
		w.kick()
		w.decide()
		w.complete()
		w.startPods(1)
		w.facts.Stamp = ""
		w.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
		w.decide()
		w.advance(pause)
	}
	w.decide()
	if got := w.steps[len(w.steps)-1]; got != "Failed/StampRemoved" {
		t.Errorf("is in %s", got)
	}
}

// What a request waits about is said at once, and not at the next look: world checks that a repeated step decides the same.
func TestAChangeAfterARemovedStampIsNamedWhileItWaits(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.decide()
	w.facts.Stamp = ""
	w.facts.Changes[db] = at(65)
	w.revision.CreatedAt = at(64)
	w.advance(60)
	w.decide()
	if got := w.status.Causes; len(got) != 1 || !got[0].ChangedAt.Time.Equal(at(65)) {
		t.Errorf("waits about %v", got)
	}
	w.expect("Executing/Stamping", "Executing/RollingOut", "WaitingForRollout/RolloutInProgress")
}

func TestAStampRemovedFromFreshPodsIsLeftAlone(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.decide()
	w.advance(600)
	w.complete()
	w.facts.Stamp = ""
	w.decide()
	if got := w.steps[len(w.steps)-1]; got != "NoLongerRequired/AlreadyFresh" {
		t.Errorf("ends in %s", got)
	}
}

// A replica that does not know yet that another one has gone on finds a restart on record that was not made, and a later stamp on the
// template. The old one over it would be a second restart for the same change.
func TestARestartOnRecordIsNotWrittenOverALaterOne(t *testing.T) {
	w := newFixture(t)
	first := w.decide()
	w.advance(60)
	w.facts.Stamp = w.now.Add(-time.Second).Format(time.RFC3339Nano)
	if step := w.decide(); step.Stamp == first.Stamp {
		t.Error("the restart on record is written without another look at the record")
	}
	if got := w.status.CurrentRollout.Stamp; got == first.Stamp {
		t.Error("the record that has to be stored first is the old one")
	}
}

// Whoever removed the stamp, or another one, puts it back between the decision to write it again and the write.
func TestARemovedStampThatIsBackIsNotWrittenAgain(t *testing.T) {
	w := newFixture(t)
	w.kick()
	first := w.facts.Stamp
	w.decide()
	w.facts.Stamp = ""
	w.facts.IssuedStamp = first
	w.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
	w.complete()
	w.startPods(1)
	w.advance(20)
	if recheckAt := w.decide(); recheckAt.Stamp == "" || recheckAt.Stamp == first {
		t.Fatalf("stamps %q", recheckAt.Stamp)
	}
	w.issue(first)
	w.decide()
	w.advance(1)
	w.complete()
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Executing/Stamping", "Executing/RollingOut", "Succeeded/Succeeded")
}

func TestADeniedStampIsReportedAndRetriedSlowly(t *testing.T) {
	w := newFixture(t)
	first := w.decide()
	w.facts.Denial = assess.Denial{Stamp: first.Stamp, Message: "forbidden: no right to patch", Until: at(121)}
	step := w.decide()
	if step.Stamp != "" || !step.RecheckAt.Equal(at(121)) {
		t.Errorf("stamp %q, recheck at %s", step.Stamp, step.RecheckAt)
	}
	if !meta.IsStatusConditionTrue(w.status.Conditions, v1alpha1.ConditionStalled) {
		t.Error("not Stalled")
	}
	w.now = at(121)
	if recheckAt := w.decide(); recheckAt.Stamp != first.Stamp {
		t.Errorf("tries %q, want the decided stamp %q", recheckAt.Stamp, first.Stamp)
	}
	w.expect("Executing/Stamping", "Executing/RestartDenied", "Executing/RestartDenied")
}

func TestTheStampIsNeverTheOneOnTheTemplate(t *testing.T) {
	w := newFixture(t)
	w.now = w.now.Add(time.Millisecond)
	w.facts.Stamp = w.now.Format(time.RFC3339Nano)
	if step := w.decide(); step.Stamp == w.facts.Stamp || step.Stamp == "" {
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
			w := newFixture(t)
			w.facts.Stamp = stamp
			w.kick()
		})
	}
}

func TestARolloutIsRecheckedWhenItStallsAndAtItsDeadline(t *testing.T) {
	w := newFixture(t)
	w.facts.CreatedAt = at(50)
	w.facts.Rollout = rollout.State{Message: "stuck"}
	for _, want := range []time.Time{at(50 + 60), at(50 + 6*60), at(50 + 11*60), at(50 + 15*60)} {
		if w.now = w.decide().RecheckAt; !w.now.Equal(want) {
			t.Errorf("recheck at %s, want %s", w.now, want)
		}
	}
}

func TestADenialIsForgottenWithTheRestartItWasAbout(t *testing.T) {
	w := newFixture(t)
	first := w.decide()
	w.facts.Denial = assess.Denial{Stamp: first.Stamp, Message: "forbidden", Until: at(121)}
	w.decide()
	w.complete() // somebody restarts by hand
	w.startPods(70)
	w.advance(10)
	w.decide()
	w.facts.Changes = freshness.Changes{db: w.now}
	w.advance(1)
	w.kick()
	w.expect("Executing/Stamping", "Executing/RestartDenied", "NoLongerRequired/AlreadyFresh", "Executing/Stamping")
}

// A closed gate between two attempts does not start the count anew.
func TestAttemptsAreCountedAcrossAClosedGate(t *testing.T) {
	w := newFixture(t)
	for range 4 {
		w.kick()
		w.decide()
		w.complete()
		w.startPods(1)
		w.facts.Stamp = ""
		w.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
		w.decide()
		w.advance(600)
		w.manage(true)
		w.decide()
		w.manage(false)
	}
	w.decide()
	if got := w.steps[len(w.steps)-1]; got != "Failed/StampRemoved" {
		t.Errorf("ends in %s after %d stamps", got, len(w.stamps))
	}
}

// I5: the gate is asked again for a change that comes while a restart is rolling out.
func TestAChangeDuringTheRolloutWaitsForTheGate(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.advance(1)
	w.facts.Changes = freshness.Changes{db: w.now}
	w.manage(true)
	w.advance(1)
	w.complete()
	w.startPods(61)
	if step := w.decide(); step.Stamp != "" {
		t.Errorf("stamped %s past a closed gate", step.Stamp)
	}
	w.manage(false)
	w.kick()
	w.expect("Executing/Stamping", "WaitingForGate/PolicySuspended", "Executing/Stamping")
}

// I5: a Deployment that is paused when KICK's own restart is complete is not stamped for the change that came meanwhile.
func TestAChangeDuringTheRolloutWaitsForTheResume(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.advance(1)
	w.facts.Changes = freshness.Changes{db: w.now}
	w.complete()
	w.startPods(61)
	w.facts.Rollout.Paused = true
	if step := w.decide(); step.Stamp != "" {
		t.Errorf("stamped %s while it is paused", step.Stamp)
	}
	w.facts.Rollout.Paused = false
	w.kick()
	w.expect("Executing/Stamping", "WaitingForRollout/Paused", "Executing/Stamping")
}

func TestPodsThatWereReplacedDuringAWaitNeedNoRestart(t *testing.T) {
	w := newFixture(t)
	w.manage(true)
	w.decide()
	w.manage(false)
	w.startPods(61)
	w.decide()
	w.expect("WaitingForGate/PolicySuspended", "NoLongerRequired/AlreadyFresh")
}

// A cache that does not show the stamp yet is no sign that it was not issued.
func TestADecidedRestartNeedsALiveRead(t *testing.T) {
	w := newFixture(t)
	w.kick()
	late := w.facts
	late.Stamp = ""
	late.IssuedStamp = ""
	if step := request.Next(w.status, late, settings, w.now); step.Need != assess.NeedLive {
		t.Errorf("decides on a cache: need %v, stamp %q", step.Need, step.Stamp)
	}
}

// A clock that is set while an opening is waited for is noticed within a minute.
func TestAClosedWindowIsRecheckedPeriodically(t *testing.T) {
	w := newFixture(t)
	parsed, _ := policy.Parse(&v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{Schedule: v1alpha1.Schedule{
		Windows: []v1alpha1.Window{{Kind: v1alpha1.WindowAllow, Cron: "0 20 * * *", Duration: "1h"}},
	}}})
	w.facts.Policy = policy.EffectiveFor([]policy.Policy{parsed}, policy.Workload{Kind: v1alpha1.Deployment})
	if step := w.decide(); !step.RecheckAt.Equal(w.now.Add(time.Minute)) {
		t.Errorf("looks again at %s", step.RecheckAt)
	}
	if got := w.status.Gate; got == nil || got.RequeueAt != "2026-08-06T20:00:00Z" {
		t.Errorf("gate %+v", got)
	}
	w.now = at(8*3600 - 40)
	if step := w.decide(); !step.RecheckAt.Equal(at(8 * 3600)) {
		t.Errorf("in the last minute it looks again at %s, want the opening", step.RecheckAt)
	}
	w.now = at(8 * 3600)
	w.kick()
	if w.status.Gate != nil || w.status.CurrentRollout.WaitedFor != v1alpha1.ReasonOutsideSchedule {
		t.Errorf("a restart that runs shows gate %v, and that it waited for %q", w.status.Gate, w.status.CurrentRollout.WaitedFor)
	}
}

func TestWaitedForIsKeptWhenARestartIsDecidedAgain(t *testing.T) {
	w := newFixture(t)
	w.manageBy(frozen())
	w.decide()
	w.manage(false)
	w.decide()
	w.advance(1)
	w.facts.Changes[db] = w.now
	w.decide()
	if got := w.status.CurrentRollout.WaitedFor; got != v1alpha1.ReasonOutsideSchedule {
		t.Errorf("waited for %q", got)
	}
}

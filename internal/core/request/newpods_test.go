package request_test

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// addNewPod adds a Pod of the current revision that is not ready, scheduled now.
func (f *fixture) addNewPod(health freshness.Health) {
	f.pods[0].Origin.Controller = "web-1"
	f.pods = append(f.pods, freshness.Pod{
		Name: "new", CreatedAt: f.now, ScheduledAt: f.now, Origin: rollout.PodOrigin{Controller: f.revision.Name}, NotReady: true, Health: health,
	})
}

// deploy begins somebody else's rollout.
func (f *fixture) deploy() {
	f.facts.Rollout = rollout.State{Message: "rolling", Progress: rollout.Progress{Updated: 1, Remaining: 1}}
	f.revision = rollout.Revision{Name: "web-2", CreatedAt: f.now}
	f.podSummary.ProgressedAt = f.now
	f.pods[0].Origin.Controller = "web-1"
}

// secondsUntilRestart follows the timers of the request, and returns -1 if no restart comes within five minutes.
func (f *fixture) secondsUntilRestart() float64 {
	f.t.Helper()
	for start := f.now; f.now.Sub(start) < 5*time.Minute; {
		step := f.decide()
		if step.Stamp != "" {
			return f.now.Sub(start).Seconds()
		}
		f.now = step.RecheckAt
	}
	return -1
}

func TestACorrectionInterruptsARolloutWhoseNewPodFails(t *testing.T) {
	running := func(f *fixture) { f.addNewPod(freshness.Health{StartedAt: f.now}) }
	for name, tc := range map[string]struct {
		pods func(*fixture)
		want float64 // seconds after the correction, which comes 30 s after the Pod
	}{
		"it runs and is not ready": {running, 30},
		"it crashes":               {func(f *fixture) { f.addNewPod(freshness.Health{StartedAt: f.now, Crashing: true, Failing: true}) }, 0},
		"it pulls its image":       {func(f *fixture) { f.addNewPod(freshness.Health{}) }, -1},
		"the correction restores the former content": {func(f *fixture) {
			f.facts.SameContentPeriods = map[sourceref.Source][]sourcerecord.Span{db: {{Until: at(60)}}}
			f.pods[0].Starts = freshness.ContainerStarts{"app": {First: at(1), Current: at(1)}}
			running(f)
		}, 30},
		"the old Pod needed two minutes, too": {func(f *fixture) { f.pods[0].ReadyAfter = 2 * time.Minute; running(f) }, 150},
		"the old Pod recovered after a day":   {func(f *fixture) { f.pods[0].ReadyAfter = 24 * time.Hour; running(f) }, 30},
		"the old Pod crashed for ten minutes": {func(f *fixture) {
			f.pods[0].ReadyAfter = 10 * time.Minute
			f.pods[0].Restarted = true
			running(f)
		}, 30},
		"only the old Pod crashes": {func(f *fixture) {
			f.addNewPod(freshness.Health{})
			f.pods[0].NotReady = true
			f.pods[0].Crashing = true
		}, -1},
	} {
		for whose, begin := range map[string]func(*fixture){"KICK's": func(f *fixture) { f.kick(); f.decide() }, "a deploy": (*fixture).deploy} {
			t.Run(name+"/"+whose, func(t *testing.T) {
				f := newFixture(t)
				begin(f)
				tc.pods(f)
				f.advance(30)
				f.facts.Changes = freshness.Changes{db: f.now}
				if got := f.secondsUntilRestart(); got != tc.want {
					t.Errorf("restarted after %v s, want %v; steps: %v", got, tc.want, f.steps)
				}
			})
		}
	}
}

func TestACorrectionThatWaitsSaysForWhat(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.decide()
	f.manage(false, v1alpha1.Restart{MinInterval: durationOf(time.Hour)})
	f.addNewPod(freshness.Health{StartedAt: f.now, Crashing: true})
	f.advance(40)
	f.facts.Changes = freshness.Changes{db: f.now}
	if f.decide(); f.reason() != v1alpha1.ReasonPodsCrashing || !strings.Contains(f.message(), "waiting for the minimum interval") {
		t.Errorf("%s: %s", f.reason(), f.message())
	}
}

func TestAnInterruptedRestartIsSuperseded(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.decide()
	f.addNewPod(freshness.Health{StartedAt: f.now, Crashing: true})
	f.advance(10)
	f.facts.Changes = freshness.Changes{db: f.now}
	f.kick()
	if got := f.status.History[0].Result; got != v1alpha1.ResultSuperseded {
		t.Errorf("the first restart has the result %q", got)
	}
}

func TestARolloutWhosePodsAreRefusedIsStalledAfterAMinute(t *testing.T) {
	for name, begin := range map[string]func(*fixture){
		"KICK's restart": (*fixture).kick,
		"a deploy": func(f *fixture) {
			f.deploy()
			f.facts.Changes = freshness.Changes{db: f.now}
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			begin(f)
			f.podsRefused = true
			f.diagnosis = "exceeded quota"
			f.decide()
			f.advance(45)
			f.facts.Diagnosis = assess.Diagnosis{Checked: true, PodsRefused: true} // The plugin always reads the diagnosis.
			if f.decide(); f.stalled() {
				t.Errorf("stalled after 45 seconds: %s", f.reason())
			}
			f.facts.Diagnosis = assess.Diagnosis{}
			f.advance(20)
			f.decide()
			if message := f.status.Ready().Message; !f.stalled() || !strings.Contains(message, "raise the quota") {
				t.Errorf("after a minute: %s: %s", f.reason(), message)
			}
			f.podsRefused = false
			f.advance(10)
			if f.decide(); f.stalled() {
				t.Errorf("still stalled: %s", f.status.Ready().Message)
			}
		})
	}
}

func TestARolloutWhosePodsCannotStartIsLeftAloneUntilItIsUndone(t *testing.T) {
	for name, health := range map[string]*freshness.Health{"a bad image": {CannotStart: true}, "a slow volume": {}, "a full quota": nil} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			good := f.revision
			if f.deploy(); health != nil {
				f.addNewPod(*health)
			}
			f.advance(10)
			f.facts.Changes = freshness.Changes{db: f.now}
			f.decide()
			f.advance(60)
			f.decide()
			if early := f.reason() == v1alpha1.ReasonRolloutBlocked; early != (health != nil && health.CannotStart) {
				t.Errorf("after a minute: %s", f.reason())
			}
			f.advance(3600)
			f.facts.Rollout.Failed = true
			f.diagnosis = name
			if step := f.decide(); step.Stamp != "" || f.reason() != v1alpha1.ReasonRolloutBlocked || !f.stalled() {
				t.Fatalf("after the deadline: %v, stalled: %t", f.steps, f.stalled())
			}
			if !strings.Contains(f.message(), name) {
				t.Errorf("the message lacks the cause: %s", f.message())
			}
			f.facts.Rollout = rollout.State{Complete: true}
			f.revision = good
			f.pods = f.pods[:1]
			f.kick()
		})
	}
}

func TestAManualRestartDoesNotWaitForARolloutWhosePodsCannotStart(t *testing.T) {
	f := newFixture(t)
	f.deploy()
	f.addNewPod(freshness.Health{CannotStart: true})
	f.advance(3600)
	f.facts.Manual = &v1alpha1.ManualRestart{RequestedBy: "dev", RequestedAt: metav1.NewMicroTime(f.now)}
	f.kick()
}

func TestCrashingNewPodsStallTheRequestWithinAMinuteAndNoLonger(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.addNewPod(freshness.Health{})
	f.now = f.decide().RecheckAt
	next := f.decide().RecheckAt
	f.pods[1].Crashing = true
	f.diagnosis = "Pod new exited with code 1"
	if next.Sub(f.now) > 30*time.Second {
		t.Errorf("the next check comes after %s", next.Sub(f.now))
	}
	f.now = next
	if f.decide(); f.reason() != v1alpha1.ReasonPodsCrashing || !f.stalled() || !strings.Contains(f.message(), f.diagnosis) {
		t.Errorf("%s, stalled: %t: %s", f.reason(), f.stalled(), f.message())
	}
	if !requeststatus.Restarting(&f.status) {
		t.Error("the restart no longer counts against the concurrency limits")
	}
	f.pods[1].Crashing = false
	if f.decide(); f.reason() != v1alpha1.ReasonRollingOut {
		t.Errorf("after the recovery: %s", f.reason())
	}
}

func (f *fixture) stalled() bool {
	return meta.IsStatusConditionTrue(f.status.Conditions, v1alpha1.ConditionStalled)
}

package request_test

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// addNewPod adds an unready Pod of the current revision, scheduled now.
func (w *fixture) addNewPod(health freshness.Health) {
	w.pods[0].Origin.Controller = "web-1"
	w.pods = append(w.pods, freshness.Pod{
		Name: "new", CreatedAt: w.now, ScheduledAt: w.now, Origin: rollout.PodOrigin{Controller: w.revision.Name}, NotReady: true, Health: health,
	})
}

// deploy begins somebody else's rollout.
func (w *fixture) deploy() {
	w.facts.Rollout = rollout.State{Message: "rolling", Progress: rollout.Progress{Updated: 1, Remaining: 1}}
	w.revision = rollout.Revision{Name: "web-2", CreatedAt: w.now}
	w.podSummary.ProgressedAt = w.now
	w.pods[0].Origin.Controller = "web-1"
}

// secondsUntilRestart follows the timers of the request, and returns -1 if no restart comes within five minutes.
func (w *fixture) secondsUntilRestart() float64 {
	w.t.Helper()
	for began := w.now; w.now.Sub(began) < 5*time.Minute; {
		step := w.decide()
		if step.Stamp != "" {
			return w.now.Sub(began).Seconds()
		}
		w.now = step.RecheckAt
	}
	return -1
}

func TestACorrectionInterruptsARolloutWhoseNewPodFails(t *testing.T) {
	running := func(w *fixture) { w.addNewPod(freshness.Health{StartedAt: w.now}) }
	for name, tc := range map[string]struct {
		pods func(*fixture)
		want float64 // seconds after the correction, which comes 30 s after the Pod
	}{
		"it runs and is not ready": {running, 30},
		"it crashes":               {func(w *fixture) { w.addNewPod(freshness.Health{StartedAt: w.now, Crashing: true, Failing: true}) }, 0},
		"it pulls its image":       {func(w *fixture) { w.addNewPod(freshness.Health{}) }, -1},
		"the correction restores the former content": {func(w *fixture) {
			w.facts.SameContentPeriods = map[sourceref.Source][]sourcerecord.Span{db: {{Until: at(60)}}}
			w.pods[0].Starts = freshness.ContainerStarts{"app": {First: at(1), Current: at(1)}}
			running(w)
		}, 30},
		"the old Pod needed two minutes, too": {func(w *fixture) { w.pods[0].ReadyAfter = 2 * time.Minute; running(w) }, 150},
		"the old Pod recovered after a day":   {func(w *fixture) { w.pods[0].ReadyAfter = 24 * time.Hour; running(w) }, 30},
		"only the old Pod crashes":            {func(w *fixture) { w.addNewPod(freshness.Health{}); w.pods[0].NotReady, w.pods[0].Crashing = true, true }, -1},
	} {
		for whose, begin := range map[string]func(*fixture){"KICK's": func(w *fixture) { w.kick(); w.decide() }, "a deploy": (*fixture).deploy} {
			t.Run(name+"/"+whose, func(t *testing.T) {
				w := newFixture(t)
				begin(w)
				tc.pods(w)
				w.advance(30)
				w.facts.Changes = freshness.Changes{db: w.now}
				if got := w.secondsUntilRestart(); got != tc.want {
					t.Errorf("restarted after %v s, want %v; steps: %v", got, tc.want, w.steps)
				}
			})
		}
	}
}

func TestACorrectionThatWaitsSaysForWhat(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.decide()
	w.manage(false, v1alpha1.Restart{MinInterval: durationOf(time.Hour)})
	w.addNewPod(freshness.Health{StartedAt: w.now, Crashing: true})
	w.advance(40)
	w.facts.Changes = freshness.Changes{db: w.now}
	if w.decide(); w.reason() != v1alpha1.ReasonPodsCrashing || !strings.Contains(w.message(), "waiting for the minimum interval") {
		t.Errorf("%s: %s", w.reason(), w.message())
	}
}

func TestAnInterruptedRestartIsSuperseded(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.decide()
	w.addNewPod(freshness.Health{StartedAt: w.now, Crashing: true})
	w.advance(10)
	w.facts.Changes = freshness.Changes{db: w.now}
	w.kick()
	if got := w.status.History[0].Result; got != v1alpha1.ResultSuperseded {
		t.Errorf("the first restart has the result %q", got)
	}
}

func TestARolloutWhosePodsCannotStartIsLeftAloneUntilItIsUndone(t *testing.T) {
	for name, health := range map[string]*freshness.Health{"a bad image": {CannotStart: true}, "a slow volume": {}, "a full quota": nil} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			good := w.revision
			if w.deploy(); health != nil {
				w.addNewPod(*health)
			}
			w.advance(10)
			w.facts.Changes = freshness.Changes{db: w.now}
			w.decide()
			w.advance(60)
			w.decide()
			if early := w.reason() == v1alpha1.ReasonRolloutBlocked; early != (health != nil && health.CannotStart) {
				t.Errorf("after a minute: %s", w.reason())
			}
			w.advance(3600)
			w.facts.Rollout.Failed = true
			w.diagnosis = name
			if step := w.decide(); step.Stamp != "" || w.reason() != v1alpha1.ReasonRolloutBlocked || !w.stalled() {
				t.Fatalf("after the deadline: %v, stalled: %t", w.steps, w.stalled())
			}
			if !strings.Contains(w.message(), name) {
				t.Errorf("the message lacks the cause: %s", w.message())
			}
			w.facts.Rollout = rollout.State{Complete: true}
			w.revision = good
			w.pods = w.pods[:1]
			w.kick()
		})
	}
}

func TestAManualRestartDoesNotWaitForARolloutWhosePodsCannotStart(t *testing.T) {
	w := newFixture(t)
	w.deploy()
	w.addNewPod(freshness.Health{CannotStart: true})
	w.advance(3600)
	w.facts.Manual = &v1alpha1.ManualRestart{RequestedBy: "dev", RequestedAt: metav1.NewMicroTime(w.now)}
	w.kick()
}

func TestCrashingNewPodsStallTheRequestWithinAMinuteAndNoLonger(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.addNewPod(freshness.Health{})
	w.now = w.decide().RecheckAt
	next := w.decide().RecheckAt
	w.pods[1].Crashing = true
	w.diagnosis = "Pod new exited with code 1"
	if next.Sub(w.now) > 30*time.Second {
		t.Errorf("the next look comes after %s", next.Sub(w.now))
	}
	w.now = next
	if w.decide(); w.reason() != v1alpha1.ReasonPodsCrashing || !w.stalled() || !strings.Contains(w.message(), w.diagnosis) {
		t.Errorf("%s, stalled: %t: %s", w.reason(), w.stalled(), w.message())
	}
	if !requeststatus.Restarting(&w.status) {
		t.Error("the restart no longer counts against the concurrency limits")
	}
	w.pods[1].Crashing = false
	if w.decide(); w.reason() != v1alpha1.ReasonRollingOut {
		t.Errorf("after the recovery: %s", w.reason())
	}
}

func (w *fixture) stalled() bool {
	return meta.IsStatusConditionTrue(w.status.Conditions, v1alpha1.ConditionStalled)
}

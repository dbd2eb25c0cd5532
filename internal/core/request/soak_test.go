package request_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// soaking is a labelled canary with a soak of 15 s, whose restart has just rolled out.
func soaking(t *testing.T) *fixture {
	t.Helper()
	w := newFixture(t)
	w.manage(false, v1alpha1.Restart{CanarySoak: &v1alpha1.Duration{Duration: 15 * time.Second}})
	w.facts.HasCanaryLabel = true
	w.facts.Rollout.Replicas = 1
	w.kick()
	w.decide()
	w.advance(2)
	w.complete()
	w.facts.Rollout = rollout.State{Complete: true, Available: true, Replicas: 1}
	w.pods[0].Name, w.pods[0].StableSince = "web-a", w.now
	w.expectAfter(0, v1alpha1.ReasonSoaking)
	return w
}

func (w *fixture) expectAfter(seconds float64, reason string) {
	w.t.Helper()
	w.advance(seconds)
	if w.decide(); w.reason() != reason {
		w.t.Fatalf("the steps are %v, want %s last", w.steps, reason)
	}
}

func (w *fixture) restartContainer() { w.pods[0].StableSince, w.pods[0].Restarted = w.now, true }

func TestACanarySucceedsOnlyAfterItsSoak(t *testing.T) {
	w := soaking(t)
	if step := w.decide(); !step.RecheckAt.Equal(w.now.Add(16 * time.Second)) {
		t.Errorf("it looks again at %s, want the end of the soak", step.RecheckAt)
	}
	w.expectAfter(15, v1alpha1.ReasonSoaking) // The Pod may have become ready at the end of its second.
	if w.status.History[0].Served {
		t.Error("the history says that the canary has passed")
	}
	w.expectAfter(1, v1alpha1.ReasonSucceeded)
	if !w.status.History[0].Served || w.status.CurrentRollout.Soaking {
		t.Errorf("the soak is not over in %+v", w.status)
	}
}

func TestAContainerRestartBeginsTheSoakAgain(t *testing.T) {
	w := soaking(t)
	w.advance(10)
	w.restartContainer()
	w.expectAfter(10, v1alpha1.ReasonSoaking)
	w.expectAfter(6, v1alpha1.ReasonSucceeded)
}

func TestACanaryThatNeverStaysReadyFailsAndRecoversOnlyByASoak(t *testing.T) {
	w := soaking(t)
	w.advance((16 * time.Minute).Seconds())
	w.restartContainer()
	w.expectAfter(1, v1alpha1.ReasonRolloutDeadlineExceeded)
	w.expectAfter(5, v1alpha1.ReasonRolloutDeadlineExceeded)
	w.expectAfter(10, v1alpha1.ReasonSucceeded)
}

func TestAnUnreadyPodDoesNotSoak(t *testing.T) {
	w := soaking(t)
	w.pods[0].NotReady, w.pods[0].StableSince = true, time.Time{} // The status of the workload does not show it yet.
	w.expectAfter(20, v1alpha1.ReasonSoaking)
}

func TestPodsThatScalingAddsDoNotProlongTheSoak(t *testing.T) {
	w := soaking(t)
	w.advance(16)
	w.facts.Rollout.Replicas = 2
	w.pods = append(w.pods, freshness.Pod{CreatedAt: w.now, ScheduledAt: w.now, Health: freshness.Health{StableSince: w.now}})
	w.expectAfter(0, v1alpha1.ReasonSucceeded)
}

func TestWhichNewerChangeInterruptsASoak(t *testing.T) {
	other := sourceref.Source{Kind: v1alpha1.ConfigMap, Name: "other"}
	for name, tc := range map[string]struct {
		source   sourceref.Source
		unsteady bool
		want     string
	}{
		"another source waits":                {other, false, v1alpha1.ReasonSoaking},
		"another source may fix the Pods":     {other, true, v1alpha1.ReasonStamping},
		"the tried content has been replaced": {db, false, v1alpha1.ReasonStamping},
	} {
		t.Run(name, func(t *testing.T) {
			w := soaking(t)
			w.references = append(w.references, sourceref.Reference{Source: other, Readers: []sourceref.Reader{{Container: "app"}}})
			w.advance(3)
			if w.facts.Changes[tc.source] = w.now; tc.unsteady {
				w.restartContainer()
			}
			w.expectAfter(1, tc.want)
			if w.status.History[0].Served {
				t.Error("the history says that the canary has passed")
			}
		})
	}
}

func TestARestartThatInterruptsASoakInheritsIt(t *testing.T) {
	w := soaking(t)
	w.advance(3)
	w.facts.HasCanaryLabel = false
	w.facts.Changes[db] = w.now
	if w.expectAfter(1, v1alpha1.ReasonStamping); !w.status.CurrentRollout.Soaking {
		t.Error("the next restart needs no soak")
	}
}

func TestAPausedCanaryHasNoDeadline(t *testing.T) {
	w := soaking(t)
	w.facts.Rollout.Paused = true
	w.advance(time.Hour.Seconds())
	w.restartContainer()
	w.expectAfter(1, v1alpha1.ReasonSoaking)
}

func TestAWorkloadThatIsNoCanaryDoesNotSoak(t *testing.T) {
	w := newFixture(t)
	w.manage(false, v1alpha1.Restart{CanarySoak: &v1alpha1.Duration{Duration: time.Hour}})
	w.kick()
	w.complete()
	w.facts.Rollout.Replicas = 1
	w.expectAfter(0, v1alpha1.ReasonSucceeded)
}

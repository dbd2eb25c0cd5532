package request_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// failed is a workload whose restart was given up ten minutes after it began.
func failed(t *testing.T) *fixture {
	w := restarting(t)
	w.advance(600)
	w.facts.Rollout = rollout.State{Failed: true, Message: "0 of 2 replicas are updated"}
	w.decide()
	w.expect("Failed/RolloutFailed")
	w.advance(3600)
	return w
}

// terminatingPod is a Pod from before the change that has just begun to shut down.
func terminatingPod(w *fixture) freshness.Pod {
	return freshness.Pod{
		Name: "old", GracePeriodEnd: w.now.Add(time.Minute), GracePeriodStart: w.now,
		CreatedAt: at(1), ScheduledAt: at(1),
	}
}

func TestAFailureRecoversOnceEveryPodIsUpToDate(t *testing.T) {
	for name, tc := range map[string]struct {
		happens func(*fixture)
		steps   []string
	}{
		"by the restart itself, when a quota was raised": {
			func(w *fixture) { w.complete() }, []string{"Succeeded/Succeeded", "Succeeded/Succeeded"},
		},
		"with a Pod that still shuts down": {
			func(w *fixture) {
				w.complete()
				w.pods = append(w.pods, terminatingPod(w))
			}, []string{"Executing/RollingOut", "Succeeded/Succeeded"},
		},
		"without a wait for a Pod that lacks only a source which is gone": {
			func(w *fixture) {
				w.complete()
				w.facts.Changes = freshness.Changes{}
				w.pods = append(w.pods, terminatingPod(w))
			}, []string{"Succeeded/Succeeded", "Succeeded/Succeeded"},
		},
		"by another deploy": {
			func(w *fixture) {
				w.complete()
				w.facts.Stamp = ""
				w.revision = rollout.Revision{Name: "web-3", CreatedAt: w.now.Truncate(time.Second)}
			}, []string{"NoLongerRequired/AlreadyFresh", "NoLongerRequired/AlreadyFresh"},
		},
		"and not where it was rolled back": {
			func(w *fixture) {
				w.complete()
				w.startPods(1)
				w.facts.Stamp = ""
				w.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
			}, []string{"Failed/RolloutFailed", "Failed/RolloutFailed"},
		},
		"and not where somebody else is to replace the Pods": {
			func(w *fixture) { w.facts.Rollout = rollout.State{Complete: true, OnDelete: true} },
			[]string{"Failed/RolloutFailed", "Failed/RolloutFailed"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := failed(t)
			w.steps = nil
			tc.happens(w)
			w.decide()
			w.pods = w.pods[:1]
			w.advance(60)
			if step := w.decide(); step.Stamp != "" {
				t.Errorf("the end costs another restart")
			}
			w.expect(tc.steps...)
		})
	}
}

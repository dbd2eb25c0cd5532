package request_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// failed is a workload whose restart failed ten minutes after it began.
func failed(t *testing.T) *fixture {
	f := restarting(t)
	f.advance(600)
	f.facts.Rollout = rollout.State{Failed: true, Message: "0 of 2 replicas are updated"}
	f.decide()
	f.expect("Failed/RolloutFailed")
	f.advance(3600)
	return f
}

// terminatingPod is a Pod from before the change that has just begun to shut down.
func terminatingPod(f *fixture) freshness.Pod {
	return freshness.Pod{
		Name: "old", GracePeriodEnd: f.now.Add(time.Minute), GracePeriodStart: f.now,
		CreatedAt: at(1), ScheduledAt: at(1),
	}
}

func TestAFailureRecoversOnceEveryPodIsUpToDate(t *testing.T) {
	for name, tc := range map[string]struct {
		happens func(*fixture)
		steps   []string
	}{
		"by the restart itself, when a quota was raised": {
			func(f *fixture) { f.complete() }, []string{"Succeeded/Succeeded", "Succeeded/Succeeded"},
		},
		"with a Pod that still shuts down": {
			func(f *fixture) {
				f.complete()
				f.pods = append(f.pods, terminatingPod(f))
			}, []string{"Executing/RollingOut", "Succeeded/Succeeded"},
		},
		"without a wait for a Pod that lacks only a source which is gone": {
			func(f *fixture) {
				f.complete()
				f.facts.Changes = freshness.Changes{}
				f.pods = append(f.pods, terminatingPod(f))
			}, []string{"Succeeded/Succeeded", "Succeeded/Succeeded"},
		},
		"by another deploy": {
			func(f *fixture) {
				f.complete()
				f.facts.Stamp = ""
				f.revision = rollout.Revision{Name: "web-3", CreatedAt: f.now.Truncate(time.Second)}
			}, []string{"NoLongerRequired/AlreadyFresh", "NoLongerRequired/AlreadyFresh"},
		},
		"and not where it was rolled back": {
			func(f *fixture) {
				f.complete()
				f.startPods(1)
				f.facts.Stamp = ""
				f.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
			}, []string{"Failed/RolloutFailed", "Failed/RolloutFailed"},
		},
		"and not where somebody else is to replace the Pods": {
			func(f *fixture) { f.facts.Rollout = rollout.State{Complete: true, OnDelete: true} },
			[]string{"Failed/RolloutFailed", "Failed/RolloutFailed"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := failed(t)
			f.steps = nil
			tc.happens(f)
			f.decide()
			f.pods = f.pods[:1]
			f.advance(60)
			if step := f.decide(); step.Stamp != "" {
				t.Errorf("the end costs another restart")
			}
			f.expect(tc.steps...)
		})
	}
}

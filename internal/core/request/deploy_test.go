package request_test

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// A wait would otherwise report the failure for some seconds after the deploy that fixes it.
func TestOnlyASuccessStaysStoredWhileTheSourcesOfADeployAreUnread(t *testing.T) {
	for phase, endRestart := range map[v1alpha1.Phase]func(*fixture){
		v1alpha1.PhaseSucceeded: (*fixture).complete,
		v1alpha1.PhaseFailed:    func(f *fixture) { f.facts.Rollout.Failed = true },
	} {
		t.Run(string(phase), func(t *testing.T) {
			f := newFixture(t)
			f.advance(10)
			f.kick()
			for range 3 {
				f.advance(60)
				endRestart(f)
				f.decide()
			}
			if f.status.Phase != phase {
				t.Fatalf("the steps are %v", f.steps)
			}
			f.facts.Changes = freshness.Changes{db: f.now}
			f.facts.NewerVersionUnread = []string{"configmap/settings"}
			f.facts.Rollout = rollout.State{Message: "rolling"}
			f.revision = rollout.Revision{Name: "web-3", CreatedAt: f.now}
			f.podSummary.ProgressedAt = f.now
			f.advance(1)
			step := f.decide()
			delayed := step.StoreAfter.After(f.now)
			if f.reason() != v1alpha1.ReasonRolloutInProgress || delayed != (phase == v1alpha1.PhaseSucceeded) {
				t.Errorf("the steps are %v, and the last is delayed: %v", f.steps, delayed)
			}
		})
	}
}

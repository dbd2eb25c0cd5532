package progress

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestHealthRecordsThePodsThatAreDownBeforeARestart(t *testing.T) {
	pods := []freshness.Pod{{StableIdentity: "db-0"}, {StableIdentity: "db-1", NotReady: true, Health: freshness.Health{Failing: true}}}
	for name, tc := range map[string]struct {
		state rollout.State
		want  *v1alpha1.Health
	}{
		"no replicas":                    {rollout.State{}, nil},
		"no Pod is missing":              {rollout.State{Replicas: 2}, &v1alpha1.Health{Replicas: 2}},
		"one is down, and one is absent": {rollout.State{Replicas: 3, Missing: 2}, &v1alpha1.Health{Replicas: 3, Unready: []string{"", "db-1"}, Starting: []string{""}}},
		"with OnDelete":                  {rollout.State{Replicas: 2, OnDelete: true}, &v1alpha1.Health{Replicas: 2, Unready: []string{"db-1"}}},
		"during a rollout":               {rollout.State{Replicas: 3, Missing: 2, Progress: rollout.Progress{Remaining: 1}}, &v1alpha1.Health{Replicas: 3}},
	} {
		r := newRollout(pods...)
		r.State = tc.state
		if diff := cmp.Diff(tc.want, r.Health(nil)); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

func TestANotReadyMemberOfAStatefulSetIsNoScaleUp(t *testing.T) {
	for down, want := range map[string]bool{"db-10": true, "db-9": false} {
		r := newRollout(freshness.Pod{Name: "db-10", NotReady: down == "db-10"}, freshness.Pod{Name: "db-9", NotReady: down == "db-9"})
		r.State = rollout.State{ParallelPods: true, OnlyMissingPods: true}
		if got := r.OnlyScalingUp(); got != want {
			t.Errorf("%s is down: got %t", down, got)
		}
	}
}

func TestASecondRestartKeepsOnlyThePodsThatHaveStayedDown(t *testing.T) {
	first := &v1alpha1.Health{Replicas: 3, Unready: []string{"web-0", "web-1"}}
	want := &v1alpha1.Health{Replicas: 4, Unready: []string{"web-1", "web-3"}, Starting: []string{"web-3"}}
	if diff := cmp.Diff(want, replaced(v1alpha1.StatefulSet, "RCCN").HealthSince(&v1alpha1.Rollout{Before: first})); diff != "" {
		t.Error(diff)
	}
}

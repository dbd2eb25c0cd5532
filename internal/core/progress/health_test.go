package progress

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestHealthRecordsThePodsThatAreDownBeforeARestart(t *testing.T) {
	pods := []freshness.Pod{{StableIdentity: "db-0"}, {StableIdentity: "db-1", NotReady: true, Failing: true}}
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

func TestASecondRestartDoesNotBlameAPodThatNeverStarts(t *testing.T) {
	const deployment, statefulSet = v1alpha1.Deployment, v1alpha1.StatefulSet
	for name, tc := range map[string]struct {
		kind v1alpha1.WorkloadKind
		pods string
		edit func(*Rollout)
		want []string
	}{
		"it has no node":              {statefulSet, "RCN", nil, []string{"web-2"}},
		"it is pulling its image":     {statefulSet, "RRP", nil, nil},
		"its node cannot pull":        {statefulSet, "RRP", func(r *Rollout) { r.Pods[2].CannotStart = true }, []string{"web-2"}},
		"its volume does not attach":  {statefulSet, "RRP", func(r *Rollout) { r.Pods[2].CreatedAt = ago(time.Hour) }, []string{"web-2"}},
		"it has run":                  {statefulSet, "RRU", func(r *Rollout) { r.Pods[2].CreatedAt = ago(time.Hour) }, nil},
		"a quota refuses it":          {deployment, "RC-", nil, []string{""}},
		"the restart has just begun":  {deployment, "RR-", func(r *Rollout) { r.Now = ago(time.Hour) }, nil},
		"its predecessor is stopping": {statefulSet, "RRR", func(r *Rollout) { r.Pods[2].GracePeriodEnd = noon }, nil},
		"it comes after a broken one": {statefulSet, "RC-", func(r *Rollout) { r.State.OrderedReady = true }, nil},
	} {
		r := replaced(tc.kind, tc.pods)
		if tc.edit != nil {
			tc.edit(r)
		}
		first := &v1alpha1.Rollout{Before: &v1alpha1.Health{Replicas: 3}}
		first.StartedAt.Time = ago(time.Hour)
		if diff := cmp.Diff(&v1alpha1.Health{Replicas: 3, Unready: tc.want, Starting: tc.want}, r.HealthSince(first)); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

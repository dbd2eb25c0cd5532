package progress

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestARestartIsNotResponsibleForUnrelatedNotReadyPods(t *testing.T) {
	on := func(node string) []rollout.UnreadyPod { return []rollout.UnreadyPod{{Pod: "agent-x", Identity: node}} }
	downOn := func(node string) *v1alpha1.Health { return &v1alpha1.Health{Replicas: 3, Unready: []string{node}} }
	for name, tc := range map[string]struct {
		before *v1alpha1.Health
		pods   rollout.PodSummary
		want   string
	}{
		"down before":                {downOn("a"), rollout.PodSummary{Unready: on("a")}, "agent-x"},
		"absent before":              {downOn(""), rollout.PodSummary{}, "1 not created"},
		"added since":                {&v1alpha1.Health{Replicas: 2}, rollout.PodSummary{Unready: on("a"), ProgressedAt: noon}, "agent-x"},
		"all were ready":             {&v1alpha1.Health{Replicas: 3}, rollout.PodSummary{Unready: on("a")}, ""},
		"another was down":           {downOn("b"), rollout.PodSummary{Unready: on("a")}, ""},
		"the restart may yet fix it": {downOn("a"), rollout.PodSummary{Unready: on("a"), ProgressedAt: noon}, ""},
		"an old Pod runs":            {downOn("a"), rollout.PodSummary{Unready: on("a"), HasOldPods: true}, ""},
		"nothing recorded":           {nil, rollout.PodSummary{Unready: on("a")}, ""},
	} {
		r := newRollout()
		r.State = rollout.State{Replicas: 3, Missing: 1, OnlyMissingPods: true}
		r.PodSummary = tc.pods
		r.PodSummary.Ready = 2
		if got := strings.Join(r.UnrelatedNotReadyPods(tc.before), ", "); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestHealthRecordsThePodsThatAreDownBeforeARestart(t *testing.T) {
	pods := []freshness.Pod{{StableIdentity: "db-0"}, {StableIdentity: "db-1", NotReady: true}}
	for name, tc := range map[string]struct {
		state rollout.State
		want  *v1alpha1.Health
	}{
		"no replicas":                    {rollout.State{}, nil},
		"no Pod is missing":              {rollout.State{Replicas: 2}, &v1alpha1.Health{Replicas: 2}},
		"one is down, and one is absent": {rollout.State{Replicas: 3, Missing: 2}, &v1alpha1.Health{Replicas: 3, Unready: []string{"", "db-1"}}},
		"during a rollout":               {rollout.State{Replicas: 3, Missing: 2, Progress: rollout.Progress{Remaining: 1}}, &v1alpha1.Health{Replicas: 3}},
	} {
		r := newRollout(pods...)
		r.State = tc.state
		if diff := cmp.Diff(tc.want, r.Health()); diff != "" {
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

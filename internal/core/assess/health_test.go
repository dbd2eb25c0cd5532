package assess

import (
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestRestartIgnoresUnrelatedUnreadyPods(t *testing.T) {
	now := time.Unix(10000, 0)
	on := func(node string) []rollout.UnreadyPod { return []rollout.UnreadyPod{{Pod: "agent-x", Identity: node}} }
	for name, tc := range map[string]struct {
		before *v1alpha1.Health
		pods   rollout.PodSummary
		named  string
	}{
		"down before":         {&v1alpha1.Health{Replicas: 3, Unready: []string{"a"}}, rollout.PodSummary{Unready: on("a")}, "agent-x"},
		"absent before":       {&v1alpha1.Health{Replicas: 3, Unready: []string{""}}, rollout.PodSummary{}, "1 not created"},
		"added since":         {&v1alpha1.Health{Replicas: 2}, rollout.PodSummary{Unready: on("a"), ProgressedAt: now}, "agent-x"},
		"all were well":       {&v1alpha1.Health{Replicas: 3}, rollout.PodSummary{Unready: on("a")}, ""},
		"another was down":    {&v1alpha1.Health{Replicas: 3, Unready: []string{"b"}}, rollout.PodSummary{Unready: on("a")}, ""},
		"it may be cured yet": {&v1alpha1.Health{Replicas: 3, Unready: []string{"a"}}, rollout.PodSummary{Unready: on("a"), ProgressedAt: now}, ""},
		"an old Pod runs":     {&v1alpha1.Health{Replicas: 3, Unready: []string{"a"}}, rollout.PodSummary{Unready: on("a"), HasOldPods: true}, ""},
		"nothing on record":   {nil, rollout.PodSummary{Unready: on("a")}, ""},
	} {
		tc.pods.Ready = 2
		facts := &Facts{Stamp: "then", PodSummary: tc.pods}
		facts.Rollout = rollout.State{Replicas: 3, Missing: 1, OnlyMissingPods: true}
		status := &v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseExecuting, CurrentRollout: &v1alpha1.Rollout{Stamp: "then", Before: tc.before}}
		if s := newInput(status, facts, now); s.Rollout.Complete != (tc.named != "") || strings.Join(s.unready, ", ") != tc.named {
			t.Errorf("%s: complete %v, except for %v", name, s.Rollout.Complete, s.unready)
		}
	}
}

func TestUnreadyMemberIsNotScaleUp(t *testing.T) {
	for down, want := range map[string]bool{"db-10": true, "db-9": false} {
		pods := []freshness.Pod{{Name: "db-10", NotReady: down == "db-10"}, {Name: "db-9", NotReady: down == "db-9"}}
		if got := onlyHighestOrdinalsUnready(pods); got != want {
			t.Errorf("%s is down: %v", down, got)
		}
	}
}

package assess

import (
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestARestartAnswersOnlyForThePodsThatItBroke(t *testing.T) {
	now := time.Unix(10000, 0)
	on := func(node string) []rollout.Straggler { return []rollout.Straggler{{Pod: "agent-x", Place: node}} }
	for name, tc := range map[string]struct {
		before *v1alpha1.Health
		pods   rollout.Stragglers
		named  string
	}{
		"down before":         {&v1alpha1.Health{Replicas: 3, Unready: []string{"a"}}, rollout.Stragglers{Unready: on("a")}, "agent-x"},
		"absent before":       {&v1alpha1.Health{Replicas: 3, Unready: []string{""}}, rollout.Stragglers{}, "1 not created"},
		"added since":         {&v1alpha1.Health{Replicas: 2}, rollout.Stragglers{Unready: on("a"), MovedAt: now}, "agent-x"},
		"all were well":       {&v1alpha1.Health{Replicas: 3}, rollout.Stragglers{Unready: on("a")}, ""},
		"another was down":    {&v1alpha1.Health{Replicas: 3, Unready: []string{"b"}}, rollout.Stragglers{Unready: on("a")}, ""},
		"it may be cured yet": {&v1alpha1.Health{Replicas: 3, Unready: []string{"a"}}, rollout.Stragglers{Unready: on("a"), MovedAt: now}, ""},
		"an old Pod runs":     {&v1alpha1.Health{Replicas: 3, Unready: []string{"a"}}, rollout.Stragglers{Unready: on("a"), Old: true}, ""},
		"nothing on record":   {nil, rollout.Stragglers{Unready: on("a")}, ""},
	} {
		tc.pods.Ready = 2
		facts := &Facts{Stamp: "then", Stragglers: tc.pods}
		facts.Rollout = rollout.State{Replicas: 3, Missing: 1, Filling: true}
		status := &v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseExecuting, CurrentRollout: &v1alpha1.Rollout{Stamp: "then", Before: tc.before}}
		if s := newSubject(status, facts, now); s.Rollout.Complete != (tc.named != "") || strings.Join(s.unready, ", ") != tc.named {
			t.Errorf("%s: complete %v, except for %v", name, s.Rollout.Complete, s.unready)
		}
	}
}

func TestAMemberThatIsDownIsNoScaling(t *testing.T) {
	for down, want := range map[string]bool{"db-10": true, "db-9": false} {
		pods := []freshness.Pod{{Name: "db-10", Unready: down == "db-10"}, {Name: "db-9", Unready: down == "db-9"}}
		if got := lastAreDown(pods); got != want {
			t.Errorf("%s is down: %v", down, got)
		}
	}
}

package disruption

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

var db = sourceref.Source{Kind: "Secret", Name: "db"}

func TestWhenABudgetBlocksARestart(t *testing.T) {
	up := Pod{Ready: true}
	down := Pod{Name: "own", OfWorkload: true}
	foreign := Pod{Name: "foreign"}
	awaiting := func(pod Pod, source sourceref.Source) Pod {
		pod.MissingSources = []sourceref.Source{source}
		return pod
	}
	healthy := rollout.State{Available: true}
	degraded := rollout.State{Available: true, Missing: 1}
	partlyRolledOut := rollout.State{Available: true, Missing: 2, Progress: rollout.Progress{Updated: 1, Remaining: 2}}
	for name, tc := range map[string]struct {
		demanded int
		pods     []Pod
		workload rollout.State
		because  string
	}{
		"room": {2, []Pod{up, up, up}, healthy, ""},
		"allows a disruption despite a missing Pod": {1, []Pod{up, up, down}, degraded, ""},
		"never allows a disruption":                 {3, []Pod{up, up, up}, healthy, ""},
		"an evicted Pod lies around":                {2, []Pod{up, up, {Finished: true}}, healthy, ""},
		"a member is down":                          {2, []Pod{up, up, down}, degraded, "Pod own is not ready"},
		"a neighbour is down":                       {2, []Pod{up, up, foreign}, healthy, "Pod foreign is not ready"},
		"a member is gone":                          {2, []Pod{up, up}, healthy, "only 2 of 3 Pods exist"},
		"not counted yet":                           {unknownDesired, []Pod{up, up, foreign}, healthy, "Pod foreign is not ready"},
		"down for want of the change":               {2, []Pod{up, up, awaiting(down, db)}, degraded, ""},
		"down for another source":                   {2, []Pod{up, up, awaiting(down, sourceref.Source{Name: "mail"})}, degraded, "Pod own is not ready"},
		"the neighbour needs the change":            {2, []Pod{up, up, awaiting(foreign, db)}, healthy, "Pod foreign is not ready"},
		"the restart fixes only one":                {2, []Pod{up, awaiting(down, db), foreign}, degraded, "Pod own and 1 more are not ready"},
		"stuck on bad content":                      {2, []Pod{up, up, down}, partlyRolledOut, ""},
		"the neighbour is stuck too":                {2, []Pod{up, up, down, foreign}, partlyRolledOut, ""},
		"nothing left to lose":                      {2, []Pod{up, up, down}, rollout.State{Missing: 1}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			budget := Budget{Name: "quorum", Expected: 3, Healthy: 2, Desired: tc.demanded, Pods: tc.pods}
			if _, because, _ := strings.Cut(Check([]Budget{budget}, tc.workload, []sourceref.Source{db}), "because "); because != tc.because {
				t.Errorf("blocked because %q, want %q", because, tc.because)
			}
		})
	}
}

func TestKubeletMessagesNameASourceByKindAndName(t *testing.T) {
	for message, want := range map[string]bool{
		`secret "db" not found`: true, "couldn't find key password in Secret shop/db": true,
		`configmap "db" not found`: false, "couldn't find key db in Secret shop/db-old": false,
	} {
		if got := messageNamesSource(message, "shop", db); got != want {
			t.Errorf("%s: %v", message, got)
		}
	}
}

func TestABudgetProtectsOnlyReadyPodsThatARestartCouldRemove(t *testing.T) {
	own := Pod{OfWorkload: true, Ready: true}
	down := Pod{Name: "own", OfWorkload: true}
	foreign := Pod{Name: "foreign"}
	job := Pod{Name: "job", RunsToCompletion: true}
	readyJob := Pod{RunsToCompletion: true, Ready: true}
	withMinAvailable := func(keeps, missing int32) rollout.State {
		return rollout.State{Available: true, Replicas: 3, MinAvailable: keeps, Missing: missing}
	}
	counted := Budget{Expected: 3, Healthy: 2, Desired: 2}
	atLeast := func(n int32) Budget {
		return Budget{Expected: 4, Healthy: 3, Desired: 3, MinAvailable: new(intstr.FromInt32(n))}
	}
	unsynced := func(n int32) Budget { return Budget{Desired: unknownDesired, MaxUnavailable: new(intstr.FromInt32(n))} }
	for name, tc := range map[string]struct {
		budget   Budget
		pods     []Pod
		workload rollout.State
		blocked  bool
	}{
		"the rollout surges":                             {counted, []Pod{own, own, down}, withMinAvailable(3, 1), false},
		"the Pod that is down is its share":              {counted, []Pod{own, own, down}, withMinAvailable(2, 1), false},
		"its share is larger":                            {counted, []Pod{own, own, down}, withMinAvailable(1, 1), true},
		"it surges beside a neighbour that is not ready": {atLeast(3), []Pod{own, own, own, foreign}, withMinAvailable(3, 0), false},
		"it takes one beside that neighbour":             {atLeast(3), []Pod{own, own, own, foreign}, withMinAvailable(2, 0), true},
		"the Pod of a Job is not ready":                  {atLeast(3), []Pod{own, own, own, job}, withMinAvailable(0, 0), false},
		"a ready Job stands in for no member":            {Budget{Desired: 2}, []Pod{own, own, down, readyJob}, withMinAvailable(0, 1), true},
		"a Job stops the count, disruption allowed":      {unsynced(2), []Pod{own, own, down, job}, withMinAvailable(0, 1), false},
		"a Job stops the count, no disruption allowed":   {unsynced(1), []Pod{own, own, down, job}, withMinAvailable(0, 1), true},
	} {
		tc.budget.Pods = tc.pods
		if message := Check([]Budget{tc.budget}, tc.workload, []sourceref.Source{db}); (message != "") != tc.blocked {
			t.Errorf("%s: message %q", name, message)
		}
	}
}

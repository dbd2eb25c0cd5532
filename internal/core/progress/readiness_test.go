package progress

import (
	"maps"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// readyNewPod has no identity in a Deployment, that of its node in a DaemonSet, and its own name in a StatefulSet.
func readyNewPod(name, identity string) freshness.Pod {
	return freshness.Pod{Name: name, StableIdentity: identity, Origin: rollout.PodOrigin{Controller: "web-2"}}
}

func TestRolloutDoneByExample(t *testing.T) {
	crashing := notReadyPod("c", "web-2", freshness.Health{StartedAt: ago(time.Hour), Crashing: true, Failing: true})
	deployment := []freshness.Pod{readyNewPod("a", ""), readyNewPod("b", ""), crashing}
	missing := func(pods int32) rollout.State {
		return rollout.State{Replicas: 3, Missing: pods, OnlyMissingPods: true}
	}
	daemonSet := func(onDeadNode freshness.Pod) []freshness.Pod {
		onDeadNode.StableIdentity = "node-c"
		onDeadNode.Node = "node-c"
		onDeadNode.NodeLostAt = ago(time.Minute)
		return []freshness.Pod{readyNewPod("a", "node-a"), readyNewPod("b", "node-b"), onDeadNode}
	}
	withoutDeadNode := rollout.State{Replicas: 2, Misscheduled: 1, Complete: true}
	for name, tc := range map[string]struct {
		pods          []freshness.Pod
		state         rollout.State
		unreadyBefore []string
		done          bool
	}{
		"a Pod crashes, as one did before the restart": {deployment, missing(1), []string{""}, true},
		"another Pod also owes its minReadySeconds":    {deployment, missing(2), []string{""}, false},
		"a Pod crashes, and none did before":           {deployment, missing(1), nil, false},
		"a node died under a healthy Pod":              {daemonSet(notReadyPod("c", "web-2", freshness.Health{})), withoutDeadNode, nil, true},
		"a node died under a crashing Pod":             {daemonSet(crashing), withoutDeadNode, nil, false},
	} {
		r := newRollout(tc.pods...)
		r.State = tc.state
		restart := Restart{StartedAt: ago(time.Hour), Before: &v1alpha1.Health{Replicas: 3, Unready: tc.unreadyBefore}}
		if got := r.Readiness(restart).RolloutDone(); got != tc.done {
			t.Errorf("%s: done is %t", name, got)
		}
	}
}

func TestListReplicasByExample(t *testing.T) {
	r := newRollout(readyNewPod("db-2", "db-2"), readyNewPod("db-0", "db-0"), readyNewPod("db-1", "db-1"))
	r.State.Replicas = 4
	added := map[string]bool{}
	for _, pod := range r.Readiness(Restart{Before: &v1alpha1.Health{Replicas: 2}}).replicas {
		added[pod.Name] = pod.added
	}
	if want := map[string]bool{"db-0": false, "db-1": false, "db-2": true, "": true}; !maps.Equal(added, want) {
		t.Errorf("got %v, want %v", added, want)
	}
}

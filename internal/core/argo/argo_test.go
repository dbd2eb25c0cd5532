package argo_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/rollout"
)

var noon = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

// rolloutOf decodes a Rollout of four replicas, changed by JSON, with one ReplicaSet for each number. These are named a, b and so on.
func rolloutOf(t *testing.T, changed string, sets ...int32) *argo.Rollout {
	t.Helper()
	r := &argo.Rollout{}
	for _, text := range []string{
		`{"metadata":{"name":"web","generation":2},"spec":{"replicas":4},
		  "status":{"observedGeneration":"2","currentPodHash":"a","stableRS":"a"}}`, changed,
	} {
		if err := json.Unmarshal([]byte(text), r); err != nil {
			t.Fatal(err)
		}
	}
	for i, pods := range sets {
		hash := string(rune('a' + i))
		set := appsv1.ReplicaSet{Name: "web-" + hash, Labels: labels.Set{argo.HashLabel: hash}}
		set.Spec.Replicas = &pods
		set.Status.Replicas = pods
		set.Status.AvailableReplicas = pods
		set.Spec.Template.Spec.Hostname = hash
		set.Spec.Selector = &metav1.LabelSelector{MatchLabels: labels.Set{"app": "web", argo.HashLabel: hash}}
		r.ReplicaSets = append(r.ReplicaSets, set)
	}
	return r
}

// podsOf makes a Pod of each letter: o is from before noon and n from noon; a capital is not ready, and x is old and shuts down.
func podsOf(letters string) (pods []rollout.Pod) {
	for i, letter := range letters {
		pod := corev1.Pod{Name: fmt.Sprint("web-", i), Labels: labels.Set{"app": "web"},
			CreationTimestamp: metav1.NewTime(noon)}
		if !strings.ContainsRune("nN", letter) {
			pod.CreationTimestamp = metav1.NewTime(noon.Add(-time.Second))
		}
		if letter == 'x' {
			pod.DeletionTimestamp = new(metav1.NewTime(noon))
		}
		if strings.ContainsRune("onx", letter) {
			pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
		}
		pods = append(pods, rollout.PodOf(&pod))
	}
	return pods
}

func TestOnlyPodsShowTheEndOfARestart(t *testing.T) {
	const due, done = `{"spec":{"restartAt":"2026-08-06T14:00:00.9+02:00"}}`, `{"spec":{"restartAt":"2026-08-06T12:00:00Z"},
		"status":{"restartedAt":"2026-08-06T12:00:00Z"}}`
	for name, tc := range map[string]struct {
		rollout, pods               string
		complete, failed, hasCutoff bool
	}{
		"no restart":                       {rollout: `{}`, pods: "oooo", complete: true},
		"an old Pod stays":                 {rollout: due, pods: "onnn", hasCutoff: true},
		"the status is late":               {rollout: due, pods: "nnnn", complete: true, hasCutoff: true},
		"a new Pod is not ready":           {rollout: done, pods: "nnnN", hasCutoff: true},
		"a replacement does not exist yet": {rollout: done, pods: "xnnn", hasCutoff: true},
		"an old Pod shuts down":            {rollout: done, pods: "xnnnn", complete: true, hasCutoff: true},
		"the controller has left a Pod":    {rollout: done, pods: "onnn", failed: true},
		"a restart is scheduled":           {rollout: `{"spec":{"restartAt":"2026-08-06T13:00:00Z"}}`, pods: "oooo", complete: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := rolloutOf(t, tc.rollout, 4)
			state := r.StateFromPods(podsOf(tc.pods), noon.Add(time.Minute))
			cutoff := r.Revision(state).CreatedAt
			wrongCutoff := cutoff.Equal(noon) != tc.hasCutoff || cutoff.IsZero() == tc.hasCutoff
			if state.Complete != tc.complete || state.Failed != tc.failed || wrongCutoff {
				t.Errorf("got %+v with Pods since %v", state, cutoff)
			}
		})
	}
}

func TestOnlyTheActiveReplicaSetOfBlueGreenTakesTraffic(t *testing.T) {
	r := rolloutOf(t, `{"spec":{"strategy":{"blueGreen":{}}},"status":{"blueGreen":{"activeSelector":"b"}}}`, 4, 4)
	r.ReplicaSets[1].Name = "web-b"
	if got := r.State().ActiveReplicaSet; got != "web-b" {
		t.Errorf("got %q", got)
	}
	if r.Spec.Strategy.BlueGreen = nil; r.State().ActiveReplicaSet != "" {
		t.Error("the selector counts after a switch to another strategy")
	}
}

func TestOnlyAProgressingReleaseBlocksARestart(t *testing.T) {
	for changed, want := range map[string]bool{
		`{}`:                                     false,
		`{"metadata":{"generation":3}}`:          true,
		`{"status":{"observedGeneration":"7f"}}`: true,
		`{"status":{"currentPodHash":"b"}}`:      true,
		`{"status":{"currentPodHash":"b","pauseConditions":[{"reason":"CanaryPauseStep"}]}}`: false,
		`{"status":{"currentPodHash":"b","abort":true}}`:                                     false,
		`{"status":{"currentPodHash":"b"},"spec":{"paused":true}}`:                           false,
	} {
		if got := rolloutOf(t, changed, 3, 1).State().ReleaseInProgress; got != want {
			t.Errorf("%s: ReleaseInProgress is %t", changed, got)
		}
	}
}

func TestTheStampIsTheSecondAfterTheChange(t *testing.T) {
	for name, tc := range map[string]struct {
		change   time.Duration
		previous string
		want     string
	}{
		"a change within a second":     {change: -5500 * time.Millisecond, want: "11:59:55"},
		"a change on the second":       {change: -6 * time.Second, want: "11:59:55"},
		"a change of this moment":      {want: "12:00:01"},
		"a requester's clock is ahead": {change: time.Minute, want: "12:00:03"}, // So may the API server's clock be.
		"the value was handled":        {change: -time.Minute, previous: "2026-08-06T11:59:30Z", want: "11:59:31"},
		"another restart is scheduled": {change: -time.Minute, previous: "2026-08-06T13:00:00Z", want: "11:59:01"},
	} {
		if got := argo.NextStamp(noon.Add(tc.change), noon, tc.previous); got != "2026-08-06T"+tc.want+"Z" {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}

func TestEvictedPodsReturnFromTheirReplicaSets(t *testing.T) {
	r := rolloutOf(t, `{"spec":{"workloadRef":{"kind":"Deployment","name":"model"}},"status":{"currentPodHash":"c"}}`, 3, 1, 0)
	var got string
	for _, set := range r.ActiveReplicaSets() {
		got += set.Spec.Template.Spec.Hostname
	}
	if got != "ab" || r.ReferencedReplicaSet().Spec.Template.Spec.Hostname != "c" || r.ReferencedDeployment() != "model" {
		t.Errorf("Pods return from %q, the template is %q, the referenced Deployment %q", got, r.ReferencedReplicaSet().Spec.Template.Spec.Hostname, r.ReferencedDeployment())
	}
	if got := metav1.FormatLabelSelector(r.Selector()); got != "app=web,"+argo.HashLabel {
		t.Errorf("the selector is %s", got)
	}
}

func TestARolloutWithAMalformedTemplateIsStillDecoded(t *testing.T) {
	r := rolloutOf(t, `{"spec":{"template":{"spec":{"volumes":"none"}},"restartAt":"2026-08-06T12:00:00Z"}}`)
	if r.Stamp() != "2026-08-06T12:00:00Z" {
		t.Errorf("the stamp is %q", r.Stamp())
	}
}

func TestEvictionBlockedMessage(t *testing.T) {
	budget := func(name, app string, desiredHealthy int) disruption.Budget {
		return disruption.Budget{Name: name, Selector: labels.SelectorFromSet(labels.Set{"app": app}), Expected: 4, Desired: desiredHealthy}
	}
	for name, tc := range map[string]struct {
		rollout, pods string
		budgets       []disruption.Budget
		want          string
	}{
		"nothing":          {`{}`, "oooo", []disruption.Budget{budget("one", "web", 3), budget("other", "api", 4)}, ""},
		"two budgets":      {`{}`, "oooo", []disruption.Budget{budget("two", "web", 1), budget("one", "web", 1)}, "one, two select the same"},
		"no disruptions":   {`{}`, "oooo", []disruption.Budget{budget("one", "web", 4)}, "one allows no disruptions"},
		"a crashing Pod":   {`{}`, "ooOo", nil, "does not recover: web-2"},
		"maxUnavailable 2": {`{"spec":{"strategy":{"canary":{"maxUnavailable":"50%"}}}}`, "ooOo", nil, ""},
		"a missing Pod":    {`{}`, "ooo", nil, "do not exist"},
		"an invalid spec":  {`{"status":{"conditions":[{"type":"InvalidSpec","status":"True"}]}}`, "oooo", nil, "InvalidSpec"},
		"no controller":    {`{"metadata":{"generation":3}}`, "oooo", nil, "has not observed"},
	} {
		got := (&argo.Eviction{Rollout: rolloutOf(t, tc.rollout, 4), Pods: podsOf(tc.pods), Budgets: tc.budgets}).BlockedMessage()
		if !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestDowntimeMessage(t *testing.T) {
	for name, tc := range map[string]struct {
		rollout string
		sets    []int32
		want    string
	}{
		"four replicas":        {`{}`, []int32{4}, ""},
		"one replica":          {`{"spec":{"replicas":1,"strategy":{"canary":{"maxUnavailable":0}}}}`, []int32{1}, "the Rollout has one Pod"},
		"all at once":          {`{"spec":{"strategy":{"canary":{"maxUnavailable":"100%"}}}}`, []int32{4}, "evict 4 at a time"},
		"a canary in the pool": {`{"spec":{"strategy":{"canary":{}}},"status":{"currentPodHash":"b"}}`, []int32{3, 1}, ""},
		"a routed canary": {
			`{"spec":{"strategy":{"canary":{"trafficRouting":{}}}},"status":{"currentPodHash":"b"}}`, []int32{4, 1}, "web-b has one Pod",
		},
		"a Service for the stable Pods": {
			`{"spec":{"replicas":2,"strategy":{"canary":{"stableService":"web"}}},"status":{"currentPodHash":"b"}}`, []int32{1, 1}, "web-a has one Pod",
		},
		"one active Pod":  {`{"spec":{"replicas":1,"strategy":{"blueGreen":{}}}}`, []int32{1, 1}, "web-a has one Pod"},
		"one preview Pod": {`{"spec":{"strategy":{"blueGreen":{}}},"status":{"currentPodHash":"b"}}`, []int32{4, 1}, ""},
	} {
		got := (&argo.Eviction{Rollout: rolloutOf(t, tc.rollout, tc.sets...)}).DowntimeMessage()
		if !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

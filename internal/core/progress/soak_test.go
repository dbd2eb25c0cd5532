package progress

import (
	"fmt"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
)

func TestTheSoakCountsFromTheLastPodThatBecameStable(t *testing.T) {
	const length = 59 * time.Second // With the second that timestamps lack, a minute.
	stableFor := func(d time.Duration) freshness.Pod {
		return freshness.Pod{Name: fmt.Sprint("web-", d), CreatedAt: ago(d), StableSince: ago(d)}
	}
	crashed := notReadyPod("web-b", "web-2", freshness.Health{Restarted: true})
	crashed.CreatedAt = noon
	crashed.Node = "lost"
	betweenCrashes := stableFor(20 * time.Second)
	betweenCrashes.Restarted = true
	scaled := Restart{Before: &v1alpha1.Health{Replicas: 1}, SoakingSince: ago(time.Minute)}
	notReadyFor := func(d time.Duration) freshness.Pod {
		return freshness.Pod{Name: "web-b", CreatedAt: ago(d), NotReady: true}
	}
	for name, tc := range map[string]struct {
		second  freshness.Pod
		restart Restart
		want    Soak
	}{
		"both Pods have stayed ready":          {second: stableFor(time.Minute)},
		"one has not":                          {second: stableFor(20 * time.Second), want: Soak{EndsAt: noon.Add(40 * time.Second)}},
		"scaling has added that Pod":           {second: stableFor(20 * time.Second), restart: scaled},
		"it did so during the rollout":         {second: stableFor(20 * time.Second), restart: Restart{Before: scaled.Before}, want: Soak{EndsAt: noon.Add(40 * time.Second)}},
		"the added Pod has crashed":            {second: betweenCrashes, restart: scaled, want: Soak{EndsAt: noon.Add(40 * time.Second), RestartedPod: "web-20s"}},
		"a container has restarted":            {second: crashed, want: Soak{EndsAt: noon.Add(time.Minute), RestartedPod: "web-b"}},
		"that Pod does not count":              {second: crashed, restart: Restart{RecordedNodes: []string{"lost"}}},
		"a Pod may still become ready in time": {second: notReadyFor(deadline + length), want: Soak{EndsAt: noon.Add(time.Minute)}},
		"it has had its time":                  {second: notReadyFor(deadline + time.Minute), want: Soak{EndsAt: noon.Add(time.Minute), OverduePod: "web-b"}},
	} {
		if got := soakOf(length, tc.restart, tc.second, stableFor(time.Hour)); got != tc.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
	}
}

func TestAPodThatHasLastedSinceItsContainerRestartedIsNotNamed(t *testing.T) {
	recovered := freshness.Pod{Name: "web-a", Restarted: true, StableSince: ago(time.Hour)}
	replacement := freshness.Pod{Name: "web-b", CreatedAt: noon, StableSince: noon}
	if got := soakOf(time.Minute, Restart{}, recovered, replacement); !got.Pending() || got.RestartedPod != "" {
		t.Errorf("got %+v", got)
	}
}

func TestAListFromBeforeTheEndOfTheSoakDoesNotEndIt(t *testing.T) {
	r := newRollout(freshness.Pod{Name: "web-a", StableSince: ago(70 * time.Second)})
	r.State.Replicas = 1
	for listTook, pending := range map[time.Duration]bool{time.Second: false, 20 * time.Second: true} {
		r.PodsListedAt = ago(listTook)
		if got := r.Readiness(Restart{}).Soak(time.Minute); got.Pending() != pending {
			t.Errorf("after a list of %s: %+v", listTook, got)
		}
	}
}

func TestOnlyThePartitionExcusesAStatefulSetFromItsSoak(t *testing.T) {
	// The Pod is of a deploy that the cached StatefulSet does not show yet.
	r := newRollout(notReadyPod("web-1", "web-3", freshness.Health{}))
	r.State.Replicas = 1
	r.State.Partitioned = true
	for allBelow, pending := range map[bool]bool{false: true, true: false} {
		r.State.AllBelowPartition = allBelow
		if got := r.Readiness(Restart{}).Soak(time.Minute); got.Pending() != pending {
			t.Errorf("all Pods are below the partition: %t; got %+v", allBelow, got)
		}
	}
}

func soakOf(length time.Duration, restart Restart, pods ...freshness.Pod) Soak {
	r := newRollout(pods...)
	for i := range r.Pods {
		r.Pods[i].Origin.Controller = r.Revision.Name
	}
	r.State.Replicas = int32(len(pods))
	return r.Readiness(restart).Soak(length)
}

package wait

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/freshness"
)

func TestWhatTheWatchOfPodsProves(t *testing.T) {
	changedAt := time.Unix(1000, 0)
	pod := func(replicaSet, version string, scheduledAt time.Time) *corev1.Pod {
		return &corev1.Pod{
			Namespace: "shop", ResourceVersion: version, CreationTimestamp: metav1.NewTime(scheduledAt),
			OwnerReferences: []metav1.OwnerReference{{Kind: "ReplicaSet", Name: replicaSet, Controller: new(true)}},
			Spec:            corev1.PodSpec{NodeName: "node"},
		}
	}
	type event func(*podWatch)
	crash := func(replicaSet string, scheduledAt time.Time) event {
		crashed := pod(replicaSet, "8", scheduledAt)
		crashed.Status.ContainerStatuses = []corev1.ContainerStatus{{State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1}}}}
		return func(w *podWatch) { w.Changed(crashed, false) }
	}
	successor := pod("web-b", "10", changedAt)
	start := (*podWatch).Started
	replace := func(w *podWatch) { w.Changed(successor, false) }
	delay := func(w *podWatch) { w.createdAt = w.createdAt.Add(-time.Minute) }
	read, _ := freshness.PodOf(successor)

	for name, tc := range map[string]struct {
		events             []event
		rulesOut, sawCrash bool
	}{
		"it has shown everything":      {[]event{start, replace}, true, false},
		"it is forbidden":              {[]event{start}, false, false},
		"it has fallen silent":         {[]event{start, crash("api-a", changedAt)}, false, false},
		"it has had a gap":             {[]event{start, start, replace}, false, false},
		"it has started late":          {[]event{delay, start, replace}, false, false},
		"another workload crashes":     {[]event{start, crash("web-admin-a", changedAt), replace}, true, false},
		"a new Pod has crashed":        {[]event{start, crash("web-b", changedAt), replace}, false, true},
		"so has an earlier revision":   {[]event{start, crash("web-a", changedAt), replace}, false, true},
		"a Pod with the old value did": {[]event{start, crash("web-a", changedAt.Add(-time.Second)), replace}, false, false},
	} {
		w := newPodWatch(func() time.Time { return changedAt })
		for _, happen := range tc.events {
			happen(w)
		}
		pods := []freshness.Pod{read}
		rulesOut := w.rulesOutCrashes("shop", pods)
		if sawCrash := w.sawCrash("shop", pods, changedAt); rulesOut != tc.rulesOut || sawCrash != tc.sawCrash {
			t.Errorf("%s: rules out crashes: %t, saw one with the new value: %t", name, rulesOut, sawCrash)
		}
	}
}

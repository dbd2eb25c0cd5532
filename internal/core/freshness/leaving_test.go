package freshness_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/freshness"
)

func leaving(p freshness.Pod) freshness.Pod {
	p.Name, p.LeavesBy = "leaving", at(60)
	return p
}

func TestAPodThatShutsDownNeedsNoRestart(t *testing.T) {
	changes := freshness.Changes{db: at(25)}
	e := evidence(pods(leaving(pod(20)), pod(30)))
	if got := freshness.Judge(changes, e); got.Outcome != freshness.Fresh {
		t.Errorf("verdict %v", got)
	}
	for _, line := range freshness.Explain(changes, e) {
		if line.Proof != freshness.ByPods || len(line.Readings) != 1 {
			t.Errorf("%s is explained as proved by %s with %v", line.Source, line.Proof, line.Readings)
		}
	}
	unstarted := leaving(freshness.Pod{References: references})
	if awaited := freshness.Awaited(changes, []freshness.Pod{unstarted}); len(awaited) > 0 {
		t.Errorf("a Pod that shuts down is to start and read %v", awaited)
	}
}

func TestAPodThatShutsDownLingersWhileItMayLackAChange(t *testing.T) {
	for name, tc := range map[string]struct {
		changes freshness.Changes
		pod     freshness.Pod
		want    bool
	}{
		"it started before the change":           {freshness.Changes{db: at(25)}, leaving(pod(20)), true},
		"it started before one of the changes":   {freshness.Changes{db: at(25), cfg: at(10)}, leaving(pod(20)), true},
		"it started after the changes":           {freshness.Changes{db: at(15), cfg: at(10)}, leaving(pod(20)), false},
		"it reads nothing that has changed":      {freshness.Changes{db: at(25)}, leaving(freshness.Pod{Containers: pod(20).Containers}), false},
		"it started before a person's wish":      {freshness.Changes{wish: at(25)}, leaving(pod(20)), true},
		"it stays, and is the verdict's concern": {freshness.Changes{db: at(25)}, pod(20), false},
	} {
		t.Run(name, func(t *testing.T) {
			var want []freshness.Pod
			if tc.want {
				want = []freshness.Pod{tc.pod}
			}
			if diff := cmp.Diff(want, freshness.Lingering(tc.changes, []freshness.Pod{pod(30), tc.pod})); diff != "" {
				t.Errorf("lingering Pods (-want +got):\n%s", diff)
			}
		})
	}
}

func TestPodOfATerminatingPodHasTheEndOfItsGrace(t *testing.T) {
	end := metav1.NewTime(at(60))
	got, runs := freshness.PodOf(&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: "web-1-a", DeletionTimestamp: &end, DeletionGracePeriodSeconds: new(int64(30))},
		Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{
			{Name: "app", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(at(20))}}},
			{Name: "log", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{StartedAt: metav1.NewTime(at(20))}}},
		}},
	})
	if !runs || !got.LeavesBy.Equal(at(60)) || !got.LeavesSince.Equal(at(30)) || len(got.Containers) != 1 {
		t.Errorf("runs %v, evidence %+v", runs, got)
	}
	if staying, _ := freshness.PodOf(&corev1.Pod{}); staying.LeavesBy != (time.Time{}) {
		t.Errorf("a Pod that stays leaves by %s", staying.LeavesBy)
	}
}

package freshness_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/freshness"
)

func terminating(p freshness.Pod) freshness.Pod {
	p.Name = "terminating"
	p.GracePeriodEnd = at(60)
	return p
}

func TestATerminatingPodNeedsNoRestart(t *testing.T) {
	changes := freshness.Changes{db: at(25)}
	e := evidence(pods(terminating(pod(20)), pod(30)))
	for _, result := range check(changes, e) {
		if result.Proof != freshness.ByPods || len(result.Pods) != 1 {
			t.Errorf("%s is explained as proved by %s with %v", result.Source, result.Proof, result.Pods)
		}
	}
}

func TestATerminatingPodIsReportedWhileItMayBeStale(t *testing.T) {
	for name, tc := range map[string]struct {
		changes freshness.Changes
		pod     freshness.Pod
		want    bool
	}{
		"it was scheduled before the change":         {freshness.Changes{db: at(25)}, terminating(pod(20)), true},
		"it was scheduled before one of the changes": {freshness.Changes{db: at(25), cfg: at(10)}, terminating(pod(20)), true},
		"it was scheduled after the changes":         {freshness.Changes{db: at(15), cfg: at(20)}, terminating(pod(20)), false},
		"it reads nothing that has changed":          {freshness.Changes{db: at(25)}, terminating(freshness.Pod{ScheduledAt: at(20)}), false},
		"it was scheduled before a manual restart":   {freshness.Changes{manual: at(25)}, terminating(pod(20)), true},
		"it is not terminating":                      {freshness.Changes{db: at(25)}, pod(20), false},
	} {
		t.Run(name, func(t *testing.T) {
			var want []*freshness.Pod
			if tc.want {
				want = []*freshness.Pod{&tc.pod}
			}
			if diff := cmp.Diff(want, check(tc.changes, evidence(pods(pod(30), tc.pod))).Terminating(), cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("terminating Pods (-want +got):\n%s", diff)
			}
		})
	}
}

// The status names no running container, as while the kubelet waits for a hook.
func TestPodOfATerminatingPodHasTheEndOfItsGracePeriod(t *testing.T) {
	end := metav1.NewTime(at(60))
	got, runs := freshness.PodOf(&corev1.Pod{
		Name: "web-1-a", DeletionTimestamp: &end, DeletionGracePeriodSeconds: new(int64(30)),
	})
	if !runs || !got.GracePeriodEnd.Equal(at(60)) || !got.GracePeriodStart.Equal(at(30)) {
		t.Errorf("runs %v, evidence %+v", runs, got)
	}
	if running, _ := freshness.PodOf(&corev1.Pod{}); running.GracePeriodEnd != (time.Time{}) {
		t.Errorf("the grace period of a running Pod ends at %s", running.GracePeriodEnd)
	}
}

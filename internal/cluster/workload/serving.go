package workload

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/serving"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

func statusAt(object metav1.Object) (last time.Time) {
	for _, entry := range object.GetManagedFields() {
		if entry.Subresource == "status" && entry.Time != nil {
			last = timeutil.Latest(last, entry.Time.Time)
		}
	}
	return last
}

// Level calls serving.Of with the workload's Pods.
func (w *Workload) Level(pods []freshness.Pod, now time.Time) serving.Level {
	facts := serving.Workload{State: w.state}
	if !w.GenerationNotObserved() {
		facts.StatusAt = time.Unix(w.statusAt, 0)
	}
	return serving.Of(facts, pods, now)
}

// MayBeDown reports whether the status shows no available Pod that takes traffic, or cannot tell.
func (w *Workload) MayBeDown() bool {
	lacksActivePod := w.state.ActiveReplicaSet != "" && w.state.Missing > 0
	return w.state.Down() || lacksActivePod || w.state.LostItsNodes()
}

// MayHaveFailingPods is false if the status shows that all Pods are ready, and have been so for longer than between two crashes.
func (w *Workload) MayHaveFailingPods(now time.Time) bool {
	changedLately := now.Sub(time.Unix(w.statusAt, 0)) < 2*freshness.CrashFreeTime
	unsettled := !w.state.Complete || w.state.OnDelete || changedLately
	hasUnsettledPods := w.state.Replicas > 0 && unsettled
	return w.MayBeDown() || hasUnsettledPods
}

package progress

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Where nodes come and go all the time, some Pod is always starting, and the workload's status never shows a complete rollout.

// StartingPods names the Pods that are not ready, if all Pods are new, most are ready, and none shows a fault. It is empty otherwise.
func (r *Rollout) StartingPods() (names []string) {
	ready := int(r.PodSummary.Ready)
	unready := len(r.PodSummary.Unready)
	if !r.replacedAllButSomeMissing() || ready <= unready || ready+unready < int(r.State.Replicas) {
		return nil
	}
	if r.State.OrderedReady || r.State.ParallelPods { // A member of a StatefulSet has its own data, and may fail where the others work.
		return nil
	}
	for i := range r.Pods {
		pod := &r.Pods[i]
		mayCrashAgain := pod.Restarted && r.Now.Before(pod.StableSince.Add(max(minStartupTime, pod.ReadyAfter)))
		if r.isDown(pod) || mayCrashAgain {
			return nil
		}
		if pod.NotReady {
			names = append(names, pod.Name)
		}
	}
	return names
}

// OnlyTurnover reports whether a restart replaced its last Pod some time ago, and the Pods that are not ready came later. That alone is
// also true if somebody deletes a broken Pod. So each such Pod must run on a new node, or follow a later Pod that has become ready.
func (r *Rollout) OnlyTurnover(record *v1alpha1.Progress) bool {
	if r.Revision == nil || !r.Stalled(record) || record.Revision != r.Revision.Name || !r.replacedAll(record) {
		return false
	}
	var newestReady time.Time
	for i := range r.Pods {
		if pod := &r.Pods[i]; r.isNew(pod) && !pod.NotReady {
			newestReady = timeutil.Latest(newestReady, pod.CreatedAt)
		}
	}
	return !slices.ContainsFunc(r.PodSummary.Unready, func(pod rollout.UnreadyPod) bool {
		onNewNode := pod.NodeCreatedAt.After(record.MadeAt.Time)
		followsReadyPod := newestReady.After(record.MadeAt.Time) && pod.CreatedAt.After(newestReady)
		return !onNewNode && !followsReadyPod
	})
}

// replacedAll reports whether the rollout had created all its Pods by the time of the record.
func (r *Rollout) replacedAll(record *v1alpha1.Progress) bool {
	return record.Remaining == 0 && record.Replaced >= r.State.Replicas
}

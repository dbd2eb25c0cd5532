package progress

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Where nodes come and go all the time, some Pod is always starting, and the workload's status never shows a complete rollout.

// turnover returns the test for a starting Pod that came well after a restart had replaced its last Pod. That alone is also true if
// somebody deletes a broken Pod. So the Pod must run on a new node, or follow a later Pod that has become ready.
func (r *Rollout) turnover(restart Restart) func(*freshness.Pod) bool {
	var newestReady time.Time
	for i := range r.Pods {
		if pod := &r.Pods[i]; r.isNew(pod) && !pod.NotReady {
			newestReady = timeutil.Latest(newestReady, pod.CreatedAt)
		}
	}
	healthy := r.mostReadyAndNoneFaulty()
	record := restart.Progress
	return func(pod *freshness.Pod) bool {
		switch {
		case !healthy, pod.Name == "":
			return false
		case hasOrdinal(pod): // A member of a StatefulSet has its own data, and may fail where the others work.
			return false
		case restart.OwesSoak: // Each further Pod would start the soak again, with no deadline.
			return false
		case restart.Succeeded:
			return true
		case r.Revision == nil, !r.Stalled(record), record.Revision != r.Revision.Name, !r.replacedAll(record):
			return false
		}
		followsReadyPod := newestReady.After(record.MadeAt.Time) && pod.CreatedAt.After(newestReady)
		return followsReadyPod || r.nodeJoinedAfter(pod, record.MadeAt.Time)
	}
}

func (r *Rollout) mostReadyAndNoneFaulty() bool {
	var unready int32
	for i := range r.Pods {
		pod := &r.Pods[i]
		mayCrashAgain := pod.Restarted && r.Now.Before(pod.StableSince.Add(max(minStartupTime, pod.ReadyAfter)))
		if r.isDown(pod) || mayCrashAgain {
			return false
		}
		if pod.NotReady {
			unready++
		}
	}
	return r.PodSummary.Ready > unready
}

// replacedAll reports whether the rollout had created all its Pods by the time of the record.
func (r *Rollout) replacedAll(record *v1alpha1.Progress) bool {
	return record.Remaining == 0 && record.Replaced >= r.State.Replicas
}

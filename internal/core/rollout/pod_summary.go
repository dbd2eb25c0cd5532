package rollout

import (
	"time"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// PodSummary holds the steps of an incomplete rollout that the workload's status hides.
type PodSummary struct {
	// ProgressedAt is the last time at which an existing Pod was created, or became ready with the current template.
	ProgressedAt time.Time
	// Ready is the number of ready Pods of the current template. The status of the workload hides them behind old Pods that are not ready.
	Ready int32
	// GracePeriodEnd is the latest end of a grace period among the old Pods, zero for none.
	GracePeriodEnd time.Time
}

// SummarizePods takes all Pods of a workload.
func SummarizePods(pods []Pod, current *Revision) (found PodSummary) {
	for i := range pods {
		pod := &pods[i]
		found.ProgressedAt = timeutil.Latest(found.ProgressedAt, pod.CreatedAt)
		if current.Has(pod.PodOrigin) && pod.Ready {
			found.Ready++
			found.ProgressedAt = timeutil.Latest(found.ProgressedAt, pod.readySince)
		}
		if !current.Has(pod.PodOrigin) {
			found.GracePeriodEnd = timeutil.Latest(found.GracePeriodEnd, pod.gracePeriodEnd)
		}
	}
	return found
}

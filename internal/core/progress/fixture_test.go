package progress

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

var noon = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

const deadline = 12 * time.Minute

func ago(d time.Duration) time.Time { return noon.Add(-d) }

// newRollout is the rollout of the revision web-2 at noon. The revision is an hour old, and one of three Pods is replaced.
func newRollout(pods ...freshness.Pod) *Rollout {
	return &Rollout{
		State: rollout.State{Replicas: 3, Progress: rollout.Progress{Updated: 1, Available: 1, Remaining: 2}},
		Pods:  pods, Revision: &rollout.Revision{Name: "web-2", CreatedAt: ago(time.Hour)},
		Deadline: deadline, Now: noon,
	}
}

// stored is the record of newRollout, with its last step some time ago.
func stored(age time.Duration) *v1alpha1.Progress {
	return newRecord("web-2", newRollout().State.Progress, ago(age))
}

// notReadyPod is a Pod of a revision that is not ready.
func notReadyPod(name, revision string, health freshness.Health) freshness.Pod {
	return freshness.Pod{Name: name, Origin: rollout.PodOrigin{Controller: revision}, NotReady: true, Health: health}
}

// lackedBy is the result for a change that the Pods lack.
func lackedBy(pods ...freshness.Pod) freshness.ChangeResults {
	result := &freshness.ChangeResult{}
	for i := range pods {
		result.Pods = append(result.Pods, freshness.PodResult{Pod: &pods[i], Reason: freshness.ScheduledBeforeChange})
	}
	return freshness.ChangeResults{result}
}

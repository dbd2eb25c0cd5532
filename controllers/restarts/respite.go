package restarts

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/stored"
)

// firstLook is how long after its stamp a rollout is left alone. Its first steps come in quick succession and decide nothing. A rollout
// that ends sooner also needs no status of its own between the decision and the result.
const firstLook = 5 * time.Second

// respite is how much longer a workload needs no pass, because it only does what this process has just asked of it.
func (a attempts) respite(target *workload.Workload, present *v1alpha1.KickRequest, now time.Time) time.Duration {
	left := a.issuedAt.Add(firstLook).Sub(now)
	if left <= 0 || left > firstLook || present == nil || present.UID != a.request ||
		present.Status.ObservedGeneration < present.Generation {
		return 0
	}
	restart := present.Status.CurrentRollout
	if stored.StageOf(&present.Status) != stored.Stamping || restart == nil || restart.Stamp != a.issued || restart.Issued {
		return 0
	}
	state := target.Rollout()
	unshown := target.Generation() <= a.issuedOver // The cache has yet to show the stamp.
	if unshown || target.Stamp() == a.issued && !state.Complete && !state.Paused && !state.OnDelete {
		return left
	}
	return 0
}

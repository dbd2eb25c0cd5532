package histories

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// acceptDowntime reports whether every policy that manages the workload lets the only Pod of a Rollout be evicted.
func (r rules) acceptDowntime() bool {
	return !slices.ContainsFunc(r, func(p *v1alpha1.KickPolicy) bool {
		return !restrainsOnly(p) && p.Spec.Restart.Downtime != v1alpha1.DowntimeAccept
	})
}

// againstEviction says why a Rollout may not be restarted now, even with an override. It is empty if it may, and for other kinds.
func (w *workload) againstEviction(r rules) string {
	switch {
	case !w.isRollout():
		return ""
	case w.desired() == 1 && !r.acceptDowntime():
		return "its only Pod would be evicted before another starts"
	case w.evictionsAllowed() <= 0:
		return "its controller could evict no Pod"
	default:
		return ""
	}
}

// evictable checks I5 for a Rollout, and that KICK lets a healthy release go on. It skips a decision on an outdated Rollout.
func (j *judge) evictable(d *decision) {
	w := d.w
	if !w.isRollout() || d.Workload.Version() != j.c.objects[address{string(w.key.kind), w.key.name}].GetResourceVersion() {
		return
	}
	if against := w.againstEviction(d.rules); against != "" {
		d.object("I5: %s is stamped, and %s", w.key, against)
	}
	if w.argo.release.moves() && w.status.ready >= w.desired() && w.progress().Remaining == 0 && !d.asked() {
		d.object("%s is stamped while its release is %s", w.key, w.argo.release)
	}
}

package histories

import (
	"slices"
	"time"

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

// leavesToRelease reports whether a Rollout's debt is from no later than the quiet period after a release began, and Pods from before that
// release still run. A manual restart has to be made, unless a change has followed it.
func (w *workload) leavesToRelease(v view, owed debt) bool {
	follows := func(t target) bool { return t.at.Add(tolerance).After(owed.wish.RequestedAt.Time) }
	if owed.wish != nil && !slices.ContainsFunc(w.c.targets(v), follows) {
		return false
	}
	quiet := v.rules.longest(func(r v1alpha1.Restart) *v1alpha1.Duration { return r.QuietPeriod })
	return slices.ContainsFunc(w.argo.starts, func(s releaseStart) bool {
		earlier := func(p *pod) bool {
			madeMeanwhile := p.revision.createdAt.Before(s.at) && p.created.Before(owed.at.Add(tolerance))
			older := p.created.Before(s.at) || madeMeanwhile
			return p.revision != s.revision && older
		}
		return !owed.at.After(s.at.Add(time.Second+quiet+tolerance)) && slices.ContainsFunc(w.live(), earlier)
	})
}

// endReleases promotes each release that a request waits for. A new release has to follow one that was reverted.
func (m *machine) endReleases() {
	for _, w := range m.c.sortedWorkloads() {
		r := m.c.objects.request(w.key)
		switch {
		case r == nil, !w.isRollout():
		case reasonOf(&r.Status) != v1alpha1.ReasonReleaseInProgress && reasonOf(&r.Status) != v1alpha1.ReasonReleaseFailed:
		case w.argo.release == released:
			w.bornFresh = false
			w.respec(func(s *workloadSpec) { s.id.image += 1000 })
		default:
			w.steer(promoted)
		}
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

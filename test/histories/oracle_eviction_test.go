package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// acceptDowntime reports whether every policy that manages the workload lets the only Pod of a Rollout be evicted.
func (policies policySet) acceptDowntime() bool {
	return !slices.ContainsFunc(policies, func(p *v1alpha1.KickPolicy) bool {
		return !restrictOnly(p) && p.Spec.Restart.Downtime != v1alpha1.DowntimeAccept
	})
}

// evictionBlocker says why an Argo Rollout may not be restarted now, even with an override. It returns "" if nothing blocks, and for other
// kinds.
func (w *workload) evictionBlocker(policies policySet) string {
	switch {
	case !w.isArgoRollout():
		return ""
	case w.desired() == 1 && !policies.acceptDowntime():
		return "its only Pod would be evicted before another starts"
	case w.evictionsAllowed() <= 0:
		return "its controller could evict no Pod"
	default:
		return ""
	}
}

// recoveryNoticedAt is when KICK notices the recovery of a Pod that a request waits for, if the Rollout's status has not shown it. KICK
// does not watch Pods, and lists them once a minute. The time is zero in every other case.
func (w *workload) recoveryNoticedAt() time.Time {
	r := w.c.objects.request(w.key)
	if r == nil || !w.isArgoRollout() || !w.podChangedAt.After(w.storedAt) {
		return time.Time{}
	}
	followsRollout := r.Status.Phase == v1alpha1.PhaseWaitingForRollout || rollingOut(&r.Status)
	if !followsRollout && reasonOf(&r.Status) != v1alpha1.ReasonEvictionBlocked {
		return time.Time{}
	}
	return w.podChangedAt.Add(time.Minute)
}

// leftToRelease reports whether KICK may leave a change to the release of a Rollout: the change is no later than the quiet period after the
// release began, and Pods from before that release still run. A manual restart is left to a release only if it was redirected, or a change
// may have a later timestamp.
func (w *workload) leftToRelease(v view, need restartNeed) bool {
	follows := func(t target) bool {
		return w.c.oracle.latestTimestamp(t).Add(tolerance).After(need.manual.RequestedAt.Time)
	}
	if need.manual != nil && need.manual.Redirected() {
		need.at = need.target.at
	} else if need.manual != nil && !slices.ContainsFunc(w.c.targets(v), follows) {
		return false
	}
	quiet := v.policies.longest(func(r v1alpha1.Restart) *v1alpha1.Duration { return r.QuietPeriod })
	return slices.ContainsFunc(w.argo.starts, func(s releaseStart) bool {
		earlier := func(p *pod) bool {
			madeMeanwhile := p.revision.createdAt.Before(s.at) && p.created.Before(need.at.Add(tolerance))
			older := p.created.Before(s.at) || madeMeanwhile
			return p.revision != s.revision && older
		}
		return !need.at.After(s.at.Add(time.Second+quiet+tolerance)) && slices.ContainsFunc(w.live(), earlier)
	})
}

// endReleases promotes each release that a request waits for. After a reverted release, it starts a new release.
func (a *actor) endReleases() {
	for _, w := range a.c.sortedWorkloads() {
		r := a.c.objects.request(w.key)
		switch {
		case r == nil, !w.isArgoRollout():
		case !blockedBy(&r.Status, v1alpha1.ReasonReleaseInProgress) && !blockedBy(&r.Status, v1alpha1.ReasonReleaseFailed):
		case w.argo.phase == released:
			w.expectNoRequest = false
			w.updateSpec(func(s *workloadSpec) { s.id.image += 1000 })
		default:
			w.setReleasePhase(promoted)
		}
	}
}

// checkEviction checks I5 for a Rollout, and that KICK does not interrupt a healthy release. It skips a decision on an outdated Rollout.
func (o *oracle) checkEviction(d *decision) {
	w := d.w
	if !w.isArgoRollout() || d.Workload.ResourceVersion() != o.c.objects[address{string(w.key.kind), w.key.name}].GetResourceVersion() {
		return
	}
	if blocker := w.evictionBlocker(d.policies.resumedFor(d.openManual())); blocker != "" {
		d.violate("I5: %s is restarted, and %s", w.key, blocker)
	}
	if w.argo.phase.inProgress() && w.status.ready >= w.desired() && w.progress().Remaining == 0 && !d.isManual() {
		d.violate("%s is restarted while its release is %s", w.key, w.argo.phase)
	}
}

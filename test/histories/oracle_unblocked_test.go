package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// unblockedSince returns since when nothing about the workload itself has blocked its restart. It returns false if something still does.
func (o *oracle) unblockedSince(w *workload, v view, need restartNeed, quietSince time.Time) (time.Time, bool) {
	c := o.c
	since := quietSince
	resumed := v.policies
	binding := v.policies
	if need.manual != nil {
		resumed = v.policies.resumedFor(&need.manual.ManualRestart)
		binding = resumed.afterOverride(&need.manual.ManualRestart)
	}
	switch {
	case !resumed.active(), c.deniesRestarts, w.spec.paused, c.hasMissingSource(w), w.evictionBlocker(resumed) != "":
		return since, false
	case c.chart.owns(w) && c.chart.busy, c.chart.owns(w) && w.lacksChangeOfFailedRelease():
		return since, false // I10 says when the wait for Helm has to end.
	case !binding.open(c.now), !binding.reconciled(c.owners[w.key]):
		return since, false
	case w.spec.onDelete && w.lastRestart.stamp != "" && w.spec.id.stamp == w.lastRestart.stamp:
		return since, false // The annotation is set, and a user has to replace the Pods.
	case w.leftToRelease(v, need):
		return since, false
	case w.leftToRelease(v, o.asRead(need)):
		o.noteLimit(limitMissedRevert, w, need.at)
		return since, false
	case w.leftToRelease(v, o.atLastTimestamp(need)):
		o.noteLimit(limitUntimedRelease, w, need.at)
		return since, false
	case need.manual == nil && w.mayLoop(need.at, v.policies):
		return since, false
	case v.fullyAvailable:
	case !need.newerThan(w):
		return since, false // The rollout is going to deliver the change.
	case need.manual == nil && !w.anyNewStarted():
		return since, false // No change can fix this rollout.
	default:
		since = w.stuckAt(quietSince, v.policies)
	}
	since = latest(since, w.soakEnd(v.policies))
	if len(binding) > 0 {
		since = latest(since, binding.openSince(c.now, since))
	}
	if need.manual == nil {
		quiet := v.policies.longest(func(r v1alpha1.Restart) *v1alpha1.Duration { return r.QuietPeriod })
		since = latest(since, c.quietSince.Add(quiet), w.minIntervalEnd(v.policies))
	}
	if w.lastRestart.removed() {
		since = latest(since, quietSince.Add(stampRetryDelays[min(w.lastRestart.removals, len(stampRetryDelays)-1)]))
	}
	return since, true
}

// stampRetryDelays are the delays before KICK sets a removed restartedAt annotation again.
var stampRetryDelays = []time.Duration{10 * time.Second, 30 * time.Second, 90 * time.Second}

// hasMissingSource reports whether new Pods of a workload would lack a required source or key, or start on an empty Secret.
func (c *cluster) hasMissingSource(w *workload) bool {
	return slices.ContainsFunc(w.uses(), func(u use) bool {
		if c.forbidden(u.source) {
			return false
		}
		current := c.content(u.source)
		emptied := u.required() && u.source.Kind == v1alpha1.Secret && len(current.data) == 0
		return !current.satisfies(u) || emptied
	})
}

// minIntervalEnd is the latest end of the minimum interval. The interval doubles at most once for each restart, up to tenfold. It may count
// from any change of the spec, because a rollout can begin long after its annotation was set, or from the start of a
// leader that is the first to see the restart.
func (w *workload) minIntervalEnd(policies policySet) time.Time {
	interval := policies.longest(func(restart v1alpha1.Restart) *v1alpha1.Duration { return restart.MinInterval })
	from := latest(w.specChangedAt, w.c.managers[0].startedAt.Add(tolerance))
	return from.Add(min(interval<<min(w.lastRestart.count, 8), 10*interval, time.Hour))
}

// mayLoop reports whether KICK may suspect a restart loop: a change follows the last restart with the same delay as a change followed the
// restart before, and before the next restart could have run. The restarts may cause such changes.
func (w *workload) mayLoop(changedAt time.Time, policies policySet) bool {
	const jitter = 5*time.Second + 2*tolerance
	lag := changedAt.Sub(w.lastRestart.writtenAt)
	interval := policies.longest(func(restart v1alpha1.Restart) *v1alpha1.Duration { return restart.MinInterval })
	tooSoon := lag < interval || changedAt.Before(latest(w.storedAt, w.soakEnd(policies), w.lastRestart.followedUntil).Add(jitter))
	sameDelay := func(before time.Duration) bool { return (lag - before).Abs() <= jitter+lag/16 }
	return tooSoon && slices.ContainsFunc(w.lastRestart.changeDelays, sameDelay)
}

// openSince returns when the windows that are open now last opened. It looks no further back than the given time.
func (policies policySet) openSince(now, earliest time.Time) time.Time {
	since := now.Truncate(time.Minute)
	for since.After(earliest) && now.Sub(since) < 15*time.Minute && policies.open(since.Add(-time.Minute)) {
		since = since.Add(-time.Minute)
	}
	return since
}

// dependsOnOthers reports whether a workload may have to wait for others: for a concurrency limit, a PodDisruptionBudget or a canary.
func (c *cluster) dependsOnOthers(policies policySet) bool {
	return c.hasPDB || c.restartLimit > 0 || slices.ContainsFunc(policies, func(p *v1alpha1.KickPolicy) bool {
		return p.Spec.Restart.MaxConcurrent != nil || p.Spec.Restart.Canary > 0
	})
}

// notBlockedByOthers reports whether no other workload can block a restart. The other workloads have to be fully available and fresh.
func (o *oracle) notBlockedByOthers(w *workload, v view) bool {
	if !o.c.dependsOnOthers(v.policies) {
		return true
	}
	if o.mayAwaitCopy(w) {
		return false
	}
	if o.c.hasPDB && !v.fullyAvailable {
		return false
	}
	return !slices.ContainsFunc(o.possibleBlockers(w), func(other *workload) bool {
		if other == w {
			return false
		}
		failed := other.failure != nil || other.reportedDown || other.lastRestart.removed()
		unproven := other.lastRestart.stamp != "" && failed // It may be a canary that has failed.
		return unproven || !other.fullyAvailable() || o.anyOlder(other, o.c.actualView(other))
	})
}

// othersQuietSince is when KICK has learned of the last event of the workloads that a restart may have waited for.
func (o *oracle) othersQuietSince(w *workload, v view) time.Time {
	var quietSince time.Time
	if o.c.dependsOnOthers(v.policies) {
		for _, other := range o.possibleBlockers(w) {
			quietSince = latest(quietSince, other.storedAt, other.podChangedAt, other.soakEnd(o.c.actualView(other).policies))
			if o.triesCopyFor(w, other) { // Its Pods are the canary even if they got the content without a restart.
				quietSince = latest(quietSince, other.podsSoakedAt(o.c.actualView(other).policies))
			}
		}
	}
	if o.sharesCopies() {
		quietSince = latest(quietSince, o.c.quietSince.Add(copiesRecheck))
	}
	if o.c.hasPDB {
		return quietSince.Add(time.Minute) // KICK lists the Pods under a budget once a minute.
	}
	return quietSince
}

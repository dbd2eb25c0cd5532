package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// permittedSince returns since when nothing about a workload itself has held its restart back. It returns false if something still does.
func (j *judge) permittedSince(w *workload, v view, owed debt, calm time.Time) (time.Time, bool) {
	c, since := j.c, calm
	resumed, binding := v.rules, v.rules
	if owed.wish != nil {
		resumed = v.rules.resumedFor(&owed.wish.ManualRestart)
		binding = resumed.despite(&owed.wish.ManualRestart)
	}
	switch {
	case !resumed.act(), c.denies, w.spec.paused, c.missesSource(w), w.againstEviction(v.rules) != "":
		return since, false
	case c.chart.owns(w) && (c.chart.busy || w.lacksRejectedChange()):
		return since, false // I10 says when the wait for Helm has to end.
	case !binding.open(c.now), !binding.reconciled(c.owners[w.key]):
		return since, false
	case w.spec.onDelete && w.kicks.value != "" && w.spec.id.stamp == w.kicks.value:
		return since, false // The stamp is there, and a person replaces the Pods.
	case w.leavesToRelease(v, owed):
		return since, false
	case w.leavesToRelease(v, j.asSeen(owed)):
		j.excuse(changedBack, w, owed.at)
		return since, false
	case owed.wish == nil && w.mayLoop(owed.at, v.rules):
		return since, false
	case v.atRest:
	case !owed.newerThan(w):
		return since, false // The rollout is going to bring the change.
	case owed.wish == nil && !w.anyNewStarted():
		return since, false // No change can fix this rollout.
	default:
		since = w.stuckAt(calm, v.rules)
	}
	since = latest(since, w.soakEnd(v.rules))
	if len(binding) > 0 {
		since = latest(since, binding.openSince(c.now, since))
	}
	if owed.wish == nil {
		quiet := v.rules.longest(func(r v1alpha1.Restart) *v1alpha1.Duration { return r.QuietPeriod })
		since = latest(since, c.calmSince.Add(quiet), w.restedAt(v.rules))
	}
	if w.kicks.removed() {
		since = latest(since, calm.Add(removalPauses[min(w.kicks.removals, len(removalPauses)-1)]))
	}
	return since, true
}

// removalPauses are the pauses before KICK writes a removed stamp again.
var removalPauses = []time.Duration{10 * time.Second, 30 * time.Second, 90 * time.Second}

// missesSource reports whether new Pods of a workload would lack a required source or key, or start on an empty Secret.
func (c *cluster) missesSource(w *workload) bool {
	return slices.ContainsFunc(w.uses(), func(u use) bool {
		if c.hidden(u.source) {
			return false
		}
		present := c.content(u.source)
		return !present.serves(u) || u.required() && u.source.Kind == v1alpha1.Secret && len(present.data) == 0
	})
}

// restedAt is the latest end of the minimum interval. The interval doubles at most once for each restart, up to tenfold. It may
// count from any change of the spec, because a rollout can begin long after its stamp.
func (w *workload) restedAt(r rules) time.Time {
	interval := r.longest(func(r v1alpha1.Restart) *v1alpha1.Duration { return r.MinInterval })
	return w.respecifiedAt.Add(min(interval<<min(w.kicks.count, 8), 10*interval, time.Hour))
}

// mayLoop reports whether a change follows the last restart as a change followed the restart before, and before the next restart could
// have run. The restarts may cause such changes.
func (w *workload) mayLoop(changedAt time.Time, r rules) bool {
	const jitter = 5*time.Second + 2*tolerance
	lag, interval := changedAt.Sub(w.kicks.writtenAt), r.longest(func(r v1alpha1.Restart) *v1alpha1.Duration { return r.MinInterval })
	tooSoon := lag < interval || changedAt.Before(w.movedAt.Add(jitter))
	return tooSoon && slices.ContainsFunc(w.kicks.lags, func(before time.Duration) bool { return (lag - before).Abs() <= jitter+lag/16 })
}

// openSince returns when the windows that are open now last opened. It looks no further back than the given time.
func (r rules) openSince(now, earliest time.Time) time.Time {
	since := now.Truncate(time.Minute)
	for since.After(earliest) && now.Sub(since) < 15*time.Minute && r.open(since.Add(-time.Minute)) {
		since = since.Add(-time.Minute)
	}
	return since
}

// shared reports whether a workload may have to wait for others: for a slot, a budget or a canary.
func (c *cluster) shared(r rules) bool {
	return c.budgeted || slices.ContainsFunc(r, func(p *v1alpha1.KickPolicy) bool {
		return p.Spec.Restart.MaxConcurrent != nil || p.Spec.Restart.Canary > 0
	})
}

// unopposed reports whether no other workload can hold a restart back. The others have to be at rest and fresh.
func (j *judge) unopposed(w *workload, v view) bool {
	if !j.c.shared(v.rules) {
		return true
	}
	if j.mayAwaitCopy(w) {
		return false
	}
	return (v.atRest || !j.c.budgeted) && !slices.ContainsFunc(j.rivals(w), func(other *workload) bool {
		if other == w {
			return false
		}
		unproven := other.kicks.value != "" && (other.failure != nil || other.crashed) // as a canary
		return unproven || !other.atRest() || j.anyOlder(other, j.c.truth(other))
	})
}

// othersCalm is when KICK knows of the last event of the workloads that a restart may have waited for.
func (j *judge) othersCalm(w *workload, v view) time.Time {
	var calm time.Time
	if j.c.shared(v.rules) {
		for _, other := range j.rivals(w) {
			calm = latest(calm, other.movedAt, other.stirredAt, other.soakEnd(j.c.truth(other).rules))
		}
	}
	if j.sharesCopies() {
		calm = latest(calm, j.c.calmSince.Add(copiesRecheck))
	}
	if j.c.budgeted {
		return calm.Add(time.Minute) // KICK lists the Pods under a budget once a minute.
	}
	return calm
}

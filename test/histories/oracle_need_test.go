package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// checkRestartNeeded checks I1 and I6: a non-terminating Pod is older than a manual restart, or was scheduled before a change and cannot be
// shown to be up to date.
func (o *oracle) checkRestartNeeded(d *decision) {
	w := d.w
	targets := o.c.targets(d.view)
	if len(o.c.managers) > 1 { // The request can name a change that only the other leader has read.
		named := requeststatus.Changes(d.Request.Status.Causes)
		for _, t := range o.c.targets(o.c.actualView(w)) {
			if !named[t.source].Before(t.at.Truncate(time.Second)) {
				targets = append(targets, t)
			}
		}
	}
	manualCounts := d.isManual() || d.manualProofReplaced()
	wanted := func(pods []*pod, older func(target) func(*pod) bool) bool {
		if manualCounts && slices.ContainsFunc(pods, createdBy(d.Facts.Manual.RequestedAt.Time)) {
			return true
		}
		return slices.ContainsFunc(targets, func(t target) bool { return slices.ContainsFunc(pods, older(t)) })
	}
	switch {
	case wanted(w.live(), o.older):
	case wanted(w.live(), o.mayLookOlder):
		d.limit = limitLateTimestamp
	default:
		d.violate("I1, I6: %s is restarted, and no Pod needs a restart", w.key)
	}
}

// manualProofReplaced reports whether a restart that KICK has decided on, and could not make, has replaced the record of the one that
// carried out a manual restart. As for any change, a Pod from the same second then counts as stale.
func (d *decision) manualProofReplaced() bool {
	recorded := d.Request.Status.CurrentRollout
	return d.Facts.Manual != nil && recorded != nil && recorded.Stamp != "" && recorded.Stamp != d.w.lastRestart.stamp
}

// older matches the Pods that need a restart for a change.
func (o *oracle) older(t target) func(*pod) bool {
	return func(p *pod) bool { return p.consumes(t) && p.scheduledBy(t.at) && !o.freshDespiteAge(p, t) }
}

// mayLookOlder also matches the Pods that were scheduled between a change and the latest timestamp that a manager may have given it.
func (o *oracle) mayLookOlder(t target) func(*pod) bool {
	timestamp := o.latestTimestamp(t)
	return func(p *pod) bool { return p.consumes(t) && p.scheduledBy(timestamp) && !o.freshDespiteAge(p, t) }
}

// latestTimestamp is the latest timestamp that a manager may have given a change: the API server's, or the time of the read if the server
// gave none.
func (o *oracle) latestTimestamp(t target) time.Time {
	timestamp := t.at
	for _, s := range o.readsOfChange(t.source, t.version) {
		timestamp = latest(timestamp, s.written)
		untimed := slices.ContainsFunc(o.c.history[t.source][t.version:s.version+1], func(c change) bool { return c.noTimestamp })
		removalIsCompacted := o.removesKey(s) && s.at.Sub(s.written) > compactAfter
		mayBeUntimed := untimed || removalIsCompacted
		if s.caughtUp() {
			timestamp = latest(timestamp, s.written.Add(time.Second)) // Several changes in one second may push the last one beyond it.
		}
		if !s.first() && mayBeUntimed {
			timestamp = latest(timestamp, s.clock)
		}
		if !s.first() { // A clock that was ahead may have timed the change before, and change times never go back.
			timestamp = latest(timestamp, s.old.LastChange().Add(sourcerecord.Precision))
		}
		if s.first() && s.version > t.version { // After a loss of the ledger, a waiting request keeps the time of a change of other keys.
			later := t
			later.version = s.version
			timestamp = latest(timestamp, o.latestTimestamp(later))
		}
	}
	return timestamp
}

// templateOlder reports whether the current template may look older than the manual restart. For a Rollout, spec.restartAt counts.
func (d *decision) templateOlder() bool {
	if d.w.isArgoRollout() {
		return !d.w.restartAt().After(d.Facts.Manual.RequestedAt.Time)
	}
	revision := d.w.revisionOf(d.spec.id)
	return revision == nil || !revision.createdAt.Truncate(time.Second).After(d.Facts.Manual.RequestedAt.Time)
}

// deletedSinceSync returns the Pods whose deletion the status of the workload does not show yet.
func (w *workload) deletedSinceSync() []*pod { return w.deletedSince(w.syncedAt) }

func (w *workload) deletedSince(at time.Time) []*pod {
	first, _ := slices.BinarySearchFunc(w.deletedPods, at, func(p *pod, at time.Time) int { return p.deletedAt.Compare(at) })
	return w.deletedPods[first:]
}

// recentlyLive returns the Pods that KICK may still count as non-terminating.
func (w *workload) recentlyLive() []*pod { return append(w.live(), w.deletedSinceSync()...) }

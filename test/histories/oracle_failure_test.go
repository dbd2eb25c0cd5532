package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

const (
	// toolReactionTime is the time after a restart within which only a tool, and no user, removes the restartedAt annotation.
	toolReactionTime = 30 * time.Second
	// stampRetries is how often KICK has to set a removed restartedAt annotation again.
	stampRetries = 3
	// rolloutCheckInterval is the time between two checks of a rollout that is under way.
	rolloutCheckInterval = 10 * time.Second
)

// failure is a restart that KICK has correctly reported as failed.
type failure struct {
	targets []target
	manual  *manualRestart
	// restartedAt is when the restart began. Its Pods would have had every earlier change, also of a source that came into scope later.
	restartedAt time.Time
}

// covers reports whether the failed restart was to deliver a change.
func (f *failure) covers(t target) bool {
	if f == nil {
		return false
	}
	if i := slices.IndexFunc(f.targets, func(tried target) bool { return tried.source == t.source }); i >= 0 {
		return f.targets[i].version >= t.version
	}
	return t.at.Before(f.restartedAt)
}

// checkFailure checks that a request fails for what has actually happened, and no sooner than it may.
func (o *oracle) checkFailure(d *decision, reason string) {
	w := d.w
	violation := ""
	switch reason {
	case v1alpha1.ReasonRolloutDeadlineExceeded:
		violation = o.deadlineViolation(d)
	case v1alpha1.ReasonRolloutFailed:
		if !d.deadlineExceeded {
			violation = "its controller has not given up"
		}
	case v1alpha1.ReasonRolledBack:
		violation = o.rollbackViolation(d)
	case v1alpha1.ReasonStampRemoved:
		if !w.lastRestart.removed() || w.lastRestart.removals < stampRetries {
			violation = "its restartedAt annotation was not removed often enough"
		}
	case v1alpha1.ReasonWithdrawn:
		if w.failure == nil && !w.lastRestart.stuck && w.lastRestart.removals < stampRetries {
			violation = "no restart has failed before"
		}
	default:
		violation = "that is no reason to fail"
	}
	if violation != "" {
		o.fail("%s fails with %s, and %s", w.key, reason, violation)
	}
	w.failure = &failure{o.c.targets(d.view), w.manualRestartIn(d.Request), w.lastRestart.writtenAt}
}

// noteStuck records a restart that has failed although its request stays open, because it waits with the next restart.
func (o *oracle) noteStuck(d *decision) {
	after := &d.Step.Status
	givesUp := d.duringOwnRollout() && after.Phase != v1alpha1.PhaseExecuting
	if givesUp && len(after.History) > 0 && after.History[0].Result == v1alpha1.ReasonRolloutDeadlineExceeded {
		d.w.lastRestart.stuck = o.deadlineViolation(d) == ""
	}
}

// deadlineViolation says why a rollout must not count as stuck. It returns "" if the rollout may count as stuck.
func (o *oracle) deadlineViolation(d *decision) string {
	recent := o.c.now.Add(2*tolerance - d.policies.deadline()) // A clock may be late at the last progress, and ahead now.
	switch {
	case d.lastRestart.stamp == "" || d.spec.id.stamp != d.lastRestart.stamp:
		return "the rollout is not KICK's"
	case d.fullyAvailable && !d.recentlyCrashed(), d.spec.paused || d.spec.onDelete:
		return "no rollout is under way"
	case d.lastRestart.writtenAt.After(recent):
		return "it was restarted only " + o.c.now.Sub(d.lastRestart.writtenAt).String() + " ago"
	case d.progressedAt.After(recent) && d.progressUnseen():
		o.noteLimit(limitUnseenProgress, d.w, d.progressedAt)
		return ""
	case d.templateReturnedUnseen() && !d.w.templateChangedAt.After(recent):
		return "" // The Pods of the same revision come back, which is no progress.
	case d.progressedAt.After(recent) && d.rolledBackBetweenChecks():
		o.noteLimit(limitDuringRollback, d.w, d.progressedAt)
		return ""
	case d.progressedAt.After(recent.Add(d.w.timing.controller)):
		return "its rollout made progress " + o.c.now.Sub(d.progressedAt).String() + " ago"
	case d.spec.id == d.w.spec.id && d.w.terminatingAfter(recent):
		return "an old Pod is terminating"
	default:
		return ""
	}
}

// progressUnseen reports whether no check had to see the last progress. It was a Pod that came and went between two checks. Or a Pod is
// down now, and the progress came before the manager started, a Pod was deleted before the manager could list it, or a Pod was ready only
// between two checks.
func (d *decision) progressUnseen() bool {
	betweenChecks := func(lasted time.Duration) bool { return lasted > 0 && lasted < rolloutCheckInterval+d.m.latency }
	deleted := d.w.deletedSince(d.progressedAt)
	cameAndWent := func(p *pod) bool { return p.created.Equal(d.progressedAt) && betweenChecks(p.deletedAt.Sub(p.created)) }
	if slices.ContainsFunc(deleted, cameAndWent) {
		return true
	}
	if countReady(d.w.live()) == len(d.w.live()) {
		return false
	}
	deletedAtOnce := len(deleted) > 0 && deleted[0].deletedAt.Sub(d.progressedAt) < d.m.latency
	return d.progressedAt.Before(d.m.startedAt) || deletedAtOnce || betweenChecks(d.w.setbackAt.Sub(d.progressedAt))
}

// rolledBackBetweenChecks reports whether the only progress is a return to the template, so soon that no check saw another revision.
func (d *decision) rolledBackBetweenChecks() bool {
	away := d.progressedAt.Sub(d.w.leftAt[d.spec.id])
	// The controller needs two syncs to replace the Pod of the other revision, and may wait until that Pod is gone.
	replacing := 2*d.w.timing.controller + d.w.timing.stop
	onReturn := !d.progressedAt.Before(d.w.templateChangedAt) && d.progressedAt.Sub(d.w.templateChangedAt) <= replacing
	return onReturn && away < d.w.timing.controller+rolloutCheckInterval+d.m.latency
}

// templateReturnedUnseen reports whether KICK's annotation was removed and set again before the watch could show the removal.
func (d *decision) templateReturnedUnseen() bool {
	return d.lastRestart.removed() && d.w.templateChangedAt.Sub(d.lastRestart.removedAt) < d.m.latency
}

// recentlyCrashed reports whether a container has restarted, and its Pod has not stayed ready for the soak time since.
func (d *decision) recentlyCrashed() bool {
	return d.policies.soak() > 0 && slices.ContainsFunc(d.w.live(), func(p *pod) bool {
		return !p.readyFor(d.policies.soak()+2*tolerance) && slices.ContainsFunc(p.containers, func(k *container) bool { return k.restarts > 0 })
	})
}

// rollbackViolation says why a restart must not count as rolled back. It returns "" if the restart may count as rolled back.
func (o *oracle) rollbackViolation(d *decision) string {
	last := d.lastRestart
	switch {
	case !last.removed() || d.spec.id.stamp == last.stamp:
		return "it still has its restartedAt annotation"
	case o.c.now.Sub(last.writtenAt) < toolReactionTime-2*tolerance:
		return "only a tool is that quick"
	case last.removedAt.Sub(last.writtenAt) < toolReactionTime-2*tolerance:
		o.noteLimit(limitLateStampRemoval, d.w, last.removedAt)
	}
	return ""
}

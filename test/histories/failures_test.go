package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

const (
	// reflex is the time after a stamp within which only a tool removes it.
	reflex = 30 * time.Second
	// repeats is how often KICK has to write a removed stamp again.
	repeats = 3
)

// failure is a restart that KICK has given up for a true reason.
type failure struct {
	targets []target
	wish    *wish
}

// covers reports whether the failed restart was to bring a change.
func (f *failure) covers(t target) bool {
	return f != nil && slices.ContainsFunc(f.targets, func(tried target) bool { return tried.source == t.source && tried.version >= t.version })
}

// failed checks that a request fails for what has really happened, and no sooner than it may.
func (j *judge) failed(d *decision, reason string) {
	w, objection := d.w, ""
	switch reason {
	case v1alpha1.ReasonRolloutDeadlineExceeded:
		objection = j.againstDeadline(d)
	case v1alpha1.ReasonRolloutFailed:
		if !d.gaveUp {
			objection = "its controller has not given up"
		}
	case v1alpha1.ReasonRolledBack:
		objection = j.againstRollback(d)
	case v1alpha1.ReasonStampRemoved:
		if !w.kicks.removed() || w.kicks.removals < repeats {
			objection = "its stamp was not removed often enough"
		}
	case v1alpha1.ReasonWithdrawn:
		if w.failure == nil && w.kicks.removals < repeats {
			objection = "no restart has failed before"
		}
	default:
		objection = "that is no reason to fail"
	}
	if objection != "" {
		j.fail("%s fails with %s, and %s", w.key, reason, objection)
	}
	w.failure = &failure{j.c.targets(d.view), w.wishIn(d.Request)}
}

// againstDeadline says why a rollout may not count as stuck, empty if it may.
func (j *judge) againstDeadline(d *decision) string {
	recent := j.c.now.Add(2*tolerance - d.rules.deadline()) // A clock may be late at the last progress, and ahead now.
	switch {
	case d.kicks.value == "" || d.spec.id.stamp != d.kicks.value:
		return "the rollout is not KICK's"
	case d.atRest && !d.unsteady(), d.spec.paused || d.spec.onDelete:
		return "no rollout is under way"
	case d.kicks.writtenAt.After(recent):
		return "it was stamped only " + j.c.now.Sub(d.kicks.writtenAt).String() + " ago"
	case d.steppedAt.After(recent.Add(d.w.pace.controller)):
		return "its rollout made progress " + j.c.now.Sub(d.steppedAt).String() + " ago"
	case d.spec.id == d.w.spec.id && d.w.leavesAfter(recent):
		return "an old Pod shuts down"
	default:
		return ""
	}
}

// unsteady reports whether a container has restarted, and its Pod has not stayed ready for the soak since.
func (d *decision) unsteady() bool {
	return d.rules.soak() > 0 && slices.ContainsFunc(d.w.live(), func(p *pod) bool {
		return !p.steadyFor(d.rules.soak()+2*tolerance) && slices.ContainsFunc(p.containers, func(k *container) bool { return k.restarts > 0 })
	})
}

// againstRollback says why a restart may not count as rolled back, empty if it may.
func (j *judge) againstRollback(d *decision) string {
	last := d.kicks
	switch {
	case !last.removed() || d.spec.id.stamp == last.value:
		return "it carries its stamp"
	case j.c.now.Sub(last.writtenAt) < reflex-2*tolerance:
		return "only a tool is that quick"
	case last.removedAt.Sub(last.writtenAt) < reflex-2*tolerance:
		j.excuse(seenLate, d.w, last.removedAt)
	}
	return ""
}

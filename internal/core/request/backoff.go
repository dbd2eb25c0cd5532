package request

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// lastRestart is the later of the recorded restart and the stamp on the template. A stamp may be older than its restart.
func (r restart) lastRestart() (last gate.LastRestart) {
	switch record := r.Restart; {
	case record == nil:
	case r.Stamp.Unwritten(): // The backoff level of the previous restart is lower by at most one.
		last.BackoffLevel = max(0, record.Streak-1)
	case r.Stamp == assess.NoStamp: // The request ended without a restart.
		last.BackoffLevel = record.Streak
	default:
		last.At = timeutil.LatestNotInFuture(r.now, requeststatus.ParseRFC3339(record.Stamp), record.StartedAt.Time)
		last.BackoffLevel = record.Streak
	}
	if history := r.before.History; !r.Stamp.Written() && len(history) > 0 { // The record no longer describes the last restart.
		last.At = timeutil.LatestNotInFuture(r.now, history[0].StartedAt.Time)
	}
	last.At = timeutil.Latest(last.At, timeutil.LatestNotInFuture(r.now, requeststatus.ParseRFC3339(r.facts.Stamp)))
	return last
}

// backoffLevel returns the backoff level of the minimum interval for flapping sources, and the field managers that write those
// sources. A restart that repeats the recorded restart inherits both.
func (r restart) backoffLevel() (level int32, writers string) {
	repeats := r.Restart != nil && len(r.UncoveredChanges) == 0
	switch flapping := r.flappingSources(); {
	case r.Stamp.Unwritten(), repeats:
		return r.Restart.Streak, r.Restart.StreakWriters
	case len(flapping) == 0, r.lastRestart().At.IsZero():
		return 0, ""
	default:
		level = min(r.lastRestart().BackoffLevel, gate.MaxBackoffLevel-1) + 1
		return level, textutil.Truncate(gate.DescribeWriters(r.facts.Writers, flapping), maxMessage)
	}
}

// flappingSources returns the sources of the restart that have never stayed unchanged for the minimum interval since the change that the
// Pods have. Only a source's own changes count, and not the times of restarts, so an earlier wait cannot make a slow source look fast.
func (r restart) flappingSources() []sourceref.Source {
	interval := r.facts.Policy.MinInterval()
	covered := requeststatus.Coverage(r.Restart).Changes
	return slices.DeleteFunc(r.ChangesToDeliver.NewestFirst(), func(source sourceref.Source) bool {
		changes := r.facts.LastChanges[source]
		if len(changes) == 0 { // The ledger has no record of a SecretProviderClass or a manual restart.
			changes = []time.Time{r.ChangesToDeliver[source], covered[source]}
		}
		// The ledger has only the last few changes. The first change is no older than the time when the request opened.
		if openedLate := r.openedAt().Sub(covered[source]) >= interval; openedLate {
			return true
		}
		changedSince := r.ChangesToDeliver[source].After(covered[source])
		return !changedSince || hasGap(changes, covered[source], r.now, interval)
	})
}

// hasGap reports whether changes, newest first, leave a gap of the given length between two times.
func hasGap(changes []time.Time, from, to time.Time, length time.Duration) bool {
	for _, at := range changes {
		if to.After(from) && to.Sub(at) >= length {
			return true
		}
		to = at
	}
	return false
}

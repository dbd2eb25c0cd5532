package sourcerecord

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Known limit: when the API server merges the oldest field managers into ancient-changes, that entry gets their latest timestamp. At the
// first read, the content then looks newer than it is.

// Writes are the timestamps in the managedFields of a source, in whole seconds. They stand in for a record if there is no current one.
// Nothing can compare contents then, so each write counts as a change.
type Writes struct {
	CreatedAt time.Time
	// Last is the last write by a field manager that owns content.
	Last time.Time
	// Timestamped is false if no field manager has a timestamp.
	Timestamped bool
	// ByKey holds the last write by an owner of each key of interest. It lacks the keys that have no owner.
	ByKey map[string]time.Time
}

// LastFor returns the last write that concerns a reference, and whether that leaves out the owners of other keys. A key without an owner
// may have been removed by any field manager.
func (w Writes) LastFor(reference sourceref.Reference) (at time.Time, onlyItsKeys bool) {
	if reference.AllKeys {
		return w.Last, false
	}
	at = w.CreatedAt
	for _, key := range reference.Keys {
		written, owned := w.ByKey[key]
		if !owned {
			return w.Last, false
		}
		at = timeutil.Latest(at, written)
	}
	return at, true
}

// LatestPossible returns the end of the second of a write, because a Pod from that second may be older than the write. The creation keeps
// its timestamp, as in KICK's first read: a first deploy creates sources and Pods together.
func (w Writes) LatestPossible(written time.Time) time.Time {
	if written.Equal(w.CreatedAt) {
		return written
	}
	return written.Add(time.Second - Precision)
}

// CheckRotation is Record.CheckRotation by timestamps alone. ByKey has to cover the keys of the rotation. changedAt is the last known
// change or write, and outdated is a record that lacks the last write, nil for none.
func (w Writes) CheckRotation(rotation Rotation, changedAt time.Time, outdated *Record) RotationResult {
	unowned := func(key string) bool {
		_, owned := w.ByKey[key]
		return w.Timestamped && !owned
	}
	if i := slices.IndexFunc(rotation.Keys, unowned); i >= 0 {
		return RotationResult{State: NoSuchKey, Keys: rotation.Keys[i : i+1]}
	}
	var notWritten []string
	for _, key := range rotation.Keys {
		if written, _ := w.LastFor(sourceref.Reference{Keys: []string{key}}); written.Before(rotation.Since) {
			notWritten = append(notWritten, key)
		}
	}
	if len(notWritten) > 0 || changedAt.Before(rotation.Since) {
		return RotationResult{State: NotReplaced, Keys: notWritten}
	}
	// If KICK has seen the rotation but not the write after it, that write may have been a rollback.
	sawRotation := outdated != nil && !rotation.Since.IsZero() && !outdated.ChangedAt.Before(rotation.Since)
	if sawRotation {
		return RotationResult{State: HistoryIncomplete}
	}
	return RotationResult{State: Replaced}
}

package sourcerecord

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Rotation says which values of a source a user is replacing, and is going to revoke.
type Rotation struct {
	// Keys are the keys that are being rotated. Without them, any key may be part of the rotation.
	Keys []string
	// Since is a whole second in which the source still had the old values. If it is zero, every earlier value may be an old value.
	Since time.Time
	// ScannedAt is the second of the scan before the change, zero for none. The writes before it belong to earlier rotations.
	ScannedAt time.Time
	// ByValue is true if Keys are those with an expected value, which does not say that the other keys were left alone.
	ByValue bool
	// WaitStartedAt is when the user began to wait.
	WaitStartedAt time.Time
	// Interrupted is true if KICK has started after Since, and so may have read earlier writes late.
	Interrupted bool
}

// RotationState says whether the old values are gone from a source.
type RotationState int

// The states. If keys differ, the state that comes last in this list applies to the source.
const (
	// Replaced: the old values are gone.
	Replaced RotationState = iota
	// FirstReadTooLate: the record begins too late to show which values are the old ones.
	FirstReadTooLate
	// RevertedEarlier: a key has had a newer value than its current one, and nothing says whether that is a value to revoke.
	RevertedEarlier
	// HistoryIncomplete: the record does not have every value since Since.
	HistoryIncomplete
	// VersionsUnread: KICK could not read every version since Since, or cannot tell whether a change came later.
	VersionsUnread
	// NotReplaced: the source still has the old values.
	NotReplaced
	// RolledBack: an old value has returned.
	RolledBack
	// NoSuchKey: the source has never had one of the named keys.
	NoSuchKey
	// KeysNotRecorded: keys are named, and the source has too many keys for the ledger.
	KeysNotRecorded
)

// RotationResult is a state, with the keys that are in that state and their last change. Keys is empty if the state is that of the source.
type RotationResult struct {
	State RotationState
	Keys  []string
	At    time.Time
}

func (r *RotationResult) add(state RotationState, key string, at time.Time) {
	if state > r.State {
		*r = RotationResult{State: state}
	}
	if state == r.State {
		r.Keys = append(r.Keys, key)
		r.At = timeutil.Latest(r.At, at)
	}
}

// CheckRotation reports whether the old values of a rotation are gone from the source. It only checks which digests are equal.
func (r Record) CheckRotation(rotation Rotation) RotationResult {
	switch {
	case len(rotation.Keys) > 0:
		return r.checkNamedKeys(rotation)
	case r.ChangedAt.Before(rotation.Since):
		return RotationResult{State: NotReplaced, At: r.ChangedAt}
	default:
		return r.checkAllKeys(rotation)
	}
}

// checkNamedKeys requires a new value in each of the keys.
func (r Record) checkNamedKeys(rotation Rotation) (result RotationResult) {
	if r.Keys == nil {
		return RotationResult{State: KeysNotRecorded}
	}
	for _, name := range rotation.Keys {
		state := NoSuchKey
		key, known := r.Keys.Get(name)
		if known {
			state = r.stateOf(key, rotation)
		}
		result.add(state, name, key.ChangedAt)
	}
	for _, name := range r.KeysChangedWith(rotation) {
		if key, _ := r.Keys.Get(name); key.ChangedAt.After(result.At) && key.revertedAfterNewer(time.Time{}) {
			result.add(RevertedEarlier, name, key.ChangedAt)
		}
	}
	return result
}

// KeysChangedWith returns the other keys that changed in the same write as a key of the rotation. They may hold the same value, as a URI
// does. The writes are the last one of each key, and any others since the rotation began, except for the first value on record.
func (r Record) KeysChangedWith(rotation Rotation) (names []string) {
	var writes []time.Time
	for _, name := range rotation.Keys {
		key, known := r.Keys.Get(name)
		if known {
			writes = append(writes, key.ChangedAt)
		}
		for i, version := range key.Previous {
			if i > 0 && !version.Since.Before(rotation.Since) {
				writes = append(writes, version.Since)
			}
		}
	}
	for _, key := range r.Keys {
		if key.Name != unlistedKeys && !slices.Contains(rotation.Keys, key.Name) && slices.ContainsFunc(writes, key.changedThen) {
			names = append(names, key.Name)
		}
	}
	return names
}

// RotatedKeys returns the keys to which a rotation may have given a new value. Unless the user has only named some keys, every key
// counts that KICK has seen change since the rotation began. The result is empty if the record rules out no key.
func (r Record) RotatedKeys(rotation Rotation) (names []string) {
	if len(rotation.Keys) == 0 {
		return r.keysChangedSince(rotation.Since)
	}
	rotation.Since = timeutil.Latest(rotation.Since, rotation.ScannedAt)
	if rotation.ByValue || !rotation.ScannedAt.IsZero() {
		names = r.keysChangedSince(rotation.Since)
	}
	return slices.Concat(names, rotation.Keys, r.KeysChangedWith(rotation))
}

func (r Record) keysChangedSince(since time.Time) (names []string) {
	for _, key := range r.Keys {
		if key.ChangedAt.After(r.FirstReadAt) && !key.ChangedAt.Before(since) {
			names = append(names, key.Name)
		}
	}
	return names
}

// checkAllKeys requires a change of some key, and that no key has returned to an old value.
func (r Record) checkAllKeys(rotation Rotation) (result RotationResult) {
	for _, key := range r.Keys {
		state := r.stateOf(key, rotation)
		beforeLastChange := key.ChangedAt.Before(r.ChangedAt) && key.ChangedAt.Before(rotation.WaitStartedAt)
		if state == RolledBack && rotation.Since.IsZero() && beforeLastChange {
			state = RevertedEarlier
		}
		if state != NotReplaced && key.Name != unlistedKeys {
			result.add(state, key.Name, key.ChangedAt)
		}
	}
	content := KeyRecord{Digest: r.Fingerprint, ChangedAt: r.ChangedAt, Previous: r.Previous}
	// If only the content as a whole has returned, a key was added and removed again. If that happened before the wait began, and Since is
	// not set, it was a cleanup.
	duringRotation := !rotation.Since.IsZero() || !r.ChangedAt.Before(rotation.WaitStartedAt)
	switch {
	case result.State == RolledBack:
		return result
	case r.Keys == nil:
		return RotationResult{State: r.stateWithoutKeys(content, rotation), At: r.ChangedAt}
	case duringRotation && content.hasOldValue(rotation.Since):
		return RotationResult{State: RolledBack, At: r.ChangedAt}
	case len(result.Keys) == 0 && !rotation.Since.IsZero(): // Only the type of the source has changed, or its immutability.
		return RotationResult{State: NotReplaced, At: r.ChangedAt}
	default:
		return result
	}
}

// stateWithoutKeys is for a source with too many keys to record. After a second change, a single key may have returned unnoticed.
func (r Record) stateWithoutKeys(content KeyRecord, rotation Rotation) RotationState {
	state := r.stateOf(content, rotation)
	if state == Replaced && len(content.valuesFrom(rotation.Since)) > 1 {
		return HistoryIncomplete
	}
	return state
}

// stateOf accepts only the value that was the last to appear for the first time. Any other may be the one that a retry has restored.
func (r Record) stateOf(key KeyRecord, rotation Rotation) RotationState {
	since := rotation.Since
	// A change without a timestamp has the time at which KICK read it, and may have happened before the rotation began.
	mayBeOlder := rotation.Interrupted && key.ChangedAt.After(r.LastWrite.Add(time.Second))
	switch {
	case key.ChangedAt.Before(since):
		return NotReplaced
	case key.Digest == nil:
		return Replaced
	case key.hasOldValue(since), key.revertedAfterNewer(since):
		return RolledBack
	case since.IsZero():
		return r.stateWithoutSince(key, len(rotation.Keys) > 0)
	case key.revertedAfterNewer(time.Time{}):
		return RevertedEarlier
	case !r.UnreadUntil.Before(since), mayBeOlder:
		return VersionsUnread
	case key.knownAt(since):
		return Replaced
	case r.FirstReadAt.Before(since):
		return HistoryIncomplete
	case r.CreationObserved:
		return Replaced // The source was created after the rotation began.
	default:
		return FirstReadTooLate
	}
}

// stateWithoutSince is for a key that has not returned to a value on record. If the record begins with a write after the creation, that
// write may have been a failed rotation, and the last change its rollback.
func (r Record) stateWithoutSince(key KeyRecord, named bool) RotationState {
	lastChange := r.ChangedAt
	oldest := key.ChangedAt
	if named {
		lastChange = key.ChangedAt
	}
	if len(key.Previous) > 0 {
		oldest = key.Previous[0].Since
	}
	beginsLate := r.FirstReadAt.After(r.CreatedAt) && oldest.Equal(r.FirstReadAt)
	rotated := named || len(key.Previous) > 0
	switch {
	case len(r.Previous) == 0 && !r.CreationObserved, beginsLate && rotated:
		return FirstReadTooLate
	case !r.UnreadUntil.IsZero() && !r.UnreadUntil.Before(lastChange.Truncate(time.Second)):
		return VersionsUnread
	default:
		return Replaced
	}
}

// valuesFrom returns the earlier values, beginning with the last one that was written before since.
func (k KeyRecord) valuesFrom(since time.Time) PreviousVersions {
	first := 0
	for i, value := range k.Previous {
		if value.Since.Before(since) {
			first = i
		}
	}
	return k.Previous[first:]
}

// hasOldValue reports whether the current value is the one that the rotation replaced. If since is zero, any earlier value counts as
// replaced.
func (k KeyRecord) hasOldValue(since time.Time) bool {
	first := k.valuesFrom(since).indexOf(k.Digest)
	if since.IsZero() {
		return first >= 0
	}
	return first == 0
}

// revertedAfterNewer reports whether the current value has returned after a newer one. A user may have given too early a time, so that the
// value to revoke is not the first. A second attempt with the same new value does not count as a revert.
func (k KeyRecord) revertedAfterNewer(since time.Time) bool {
	values := k.valuesFrom(since)
	current := values.indexOf(k.Digest)
	return current >= 0 && slices.ContainsFunc(values, func(other PreviousVersion) bool {
		return other.Digest != nil && values.indexOf(other.Digest) > current
	})
}

// knownAt reports whether the record shows the value at the given time, or that the key was added later.
func (k KeyRecord) knownAt(at time.Time) bool {
	values := k.valuesFrom(at)
	if len(values) == 0 {
		return false
	}
	first := values[0]
	if first.Since.Before(at) {
		return !first.Until.Before(at)
	}
	return first.Digest == nil && len(k.Previous) < maxPreviousVersions
}

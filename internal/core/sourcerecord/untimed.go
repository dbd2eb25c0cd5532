package sourcerecord

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// LikelyTimeOf returns when the change with the recorded time changedAt probably happened. KICK records the latest possible time, so that
// no Pod is missed. For a write that it reads late, that can be long after the timestamp which the write seems to have.
func (r *Record) LikelyTimeOf(changedAt time.Time) time.Time {
	var previous PreviousVersions
	changedThen := func(key KeyRecord) bool { return key.ChangedAt.Equal(changedAt) }
	if r.ChangedAt.Equal(changedAt) {
		previous = r.Previous
	} else if i := slices.IndexFunc(r.Keys, changedThen); i >= 0 {
		previous = r.Keys[i].Previous
	}
	if len(previous) == 0 {
		return changedAt
	}
	replacedAt := previous[len(previous)-1].Until
	return timeutil.Earliest(changedAt, replacedAt.Truncate(time.Second).Add(time.Second-Precision))
}

// OnlyFirstRead reports whether KICK has seen no change of the source since its first read.
func (r *Record) OnlyFirstRead() bool { return r.ChangedAt.Equal(r.FirstReadAt) }

// WithUntimedChange returns the record of a first read with a change that a request still knows from a lost ledger. It returns r itself
// unless the record lacks the change, and it is later than every timestamp of the source, as the removal of a key is. A Secret that has no
// key left was emptied by that change.
func (r *Record) WithUntimedChange(at time.Time, isSecret bool) *Record {
	isRecreation := slices.ContainsFunc(r.Absences, func(absence Span) bool { return absence.Until.Equal(at) })
	if isRecreation || at.Before(r.ChangedAt.Add(time.Second)) {
		return r
	}
	changed := *r
	changed.ChangedAt = at
	changed.Emptied = isSecret && r.Keys != nil && len(r.Keys) == 0
	if r.Keys != nil { // Any key may have changed, or may be gone.
		changed.Keys = slices.Concat(Keys{{Name: unlistedKeys}}, r.Keys)
		for i := range changed.Keys {
			changed.Keys[i].ChangedAt = at
		}
	}
	return &changed
}

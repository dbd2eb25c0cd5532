package sourcerecord

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Absences lists the periods in which a source was deleted, oldest first. A container that does not require the source may have started
// without it, so the end of such a period is a change for that container, even if the content is the same again.
type Absences []Span

// maxAbsences is how many periods are kept apart. Older periods are joined, which can only cost a restart.
const maxAbsences = 5

// maxWatchDelay is how long after the recreation a watch may show the deletion. A later event says nothing about the time of the deletion.
const maxWatchDelay = 2 * time.Second

// Deletion is the deletion of a source, as the watch has shown it.
type Deletion struct {
	At time.Time
	// ResourceVersion, CreatedAt and LastWrite belong to the deleted object.
	ResourceVersion      string
	CreatedAt, LastWrite time.Time
}

// deletionBefore returns when the recorded object was deleted, zero if the watch has shown no such deletion before the state.
func (r Record) deletionBefore(state SourceState) time.Time {
	deletion := state.LastDeletion
	isRecordedObject := !IsOlder(deletion.ResourceVersion, r.ResourceVersion) && !deletion.CreatedAt.After(r.LastWrite)
	if isRecordedObject && IsOlder(deletion.ResourceVersion, state.ResourceVersion) {
		return deletion.At
	}
	return time.Time{}
}

// wasRecreated reports whether the source was deleted and created again since the record. Within one second, only the watch shows that.
func (r Record) wasRecreated(state SourceState) bool {
	return state.CreatedAt.After(r.LastWrite) || !r.deletionBefore(state).IsZero()
}

// deletedUnread reports whether the recorded object was deleted, and may have been written since the record. KICK cannot read back to the
// versions of a deleted object, so only the watch can rule that out.
func (r Record) deletedUnread(state SourceState) bool {
	unchanged := !r.deletionBefore(state).IsZero() && !state.LastDeletion.LastWrite.After(r.LastWrite)
	return r.wasRecreated(state) && !unchanged
}

// withAbsence returns the absences after a recreation at the given time. The API server keeps no timestamp of a deletion. If the watch
// did not show the deletion in time, it may have followed the last recorded write at once.
func (r Record) withAbsence(state SourceState, recreatedAt time.Time) Absences {
	deletedAt := r.deletionBefore(state)
	if shownLate := deletedAt.After(state.CreatedAt.Add(maxWatchDelay)); deletedAt.IsZero() || shownLate {
		deletedAt = r.LastWrite
	}
	since := timeutil.Earliest(deletedAt, state.CreatedAt).Truncate(Precision)
	next := slices.Concat(r.Absences, Absences{{Since: since, Until: recreatedAt}})
	if len(next) > maxAbsences {
		next[1].Since = timeutil.Earliest(next[0].Since, next[1].Since)
		next = next[1:]
	}
	return next
}

// lastEnd returns when the source was last recreated, zero for never.
func (a Absences) lastEnd() time.Time {
	if len(a) == 0 {
		return time.Time{}
	}
	return a[len(a)-1].Until
}

// between returns the periods in which the source existed.
func (a Absences) between() []Span {
	present := []Span{{}}
	for _, absence := range a {
		present[len(present)-1].Until = absence.Since
		present = append(present, Span{Since: absence.Until})
	}
	return present
}

// LastChange returns the last change for any consumer: that of the content, or a later recreation.
func (r Record) LastChange() time.Time { return timeutil.Latest(r.ChangedAt, r.Absences.lastEnd()) }

// absencesFor returns the absences that concern a reference.
func (r Record) absencesFor(reference sourceref.Reference) Absences {
	if reference.Optional {
		return r.Absences
	}
	return nil
}

package revocation

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// Change says by when an old value had left a source.
type Change struct {
	Basis Basis
	// By is the earliest time at which a Pod without that value provably was scheduled. It is zero if Pod.State says all.
	By time.Time
	// Distrust says why the basis is not the timestamp.
	Distrust Distrust
}

// Basis is the evidence for the time of a change.
type Basis int

// The bases, the most exact first.
const (
	ByRecord Basis = iota
	ByTimestamp
	ByFirstRead
)

// Distrust says why a source may have changed later than its timestamps show.
type Distrust int

// The reasons.
const (
	Trusted Distrust = iota
	// NoTimestamp: the source is missing or empty, or a writer has stripped managedFields.
	NoTimestamp
	// KeyGone: the removal of a key leaves no timestamp.
	KeyGone
	// MergingWriter: see Timestamps.MergingWriter.
	MergingWriter
	// LaterWrite: a write has provably followed the last timestamp.
	LaterWrite
)

// clockTolerance covers the whole seconds of a timestamp, and the error of the command's clock.
const clockTolerance = 3 * time.Second

// lastChange answers when an old value left a copy or a former place, which does not have it now.
//
// For example, a scan at 10:00 finds the old value in the key password of a Secret that was written at 09:00. The value leaves at 10:05,
// and a wait first reads that version at 10:07. A Pod then counts as free of the old value as follows:
//
//	KICK saw the change                   ByRecord                  if it is up to date by KICK's record
//	KICK first read it after the change   ByTimestamp               the same, because that record has the timestamp
//	no record, the timestamp is 10:05:00  ByTimestamp               if it was scheduled from 10:05:01
//	no record, the timestamp is 09:00     ByFirstRead, LaterWrite   if it was scheduled from 10:07
//	no record, the key is gone            ByFirstRead, KeyGone      if it was scheduled from 10:07
//
// The API server keeps one timestamp for each field manager, and an update renews it only if it sets a field, which a removal does not:
// https://github.com/kubernetes/apimachinery/blob/v0.37.4/pkg/util/managedfields/internal/managedfieldsupdater.go
func (m Memory) lastChange(source *Source, scan *Scan) Change {
	firstSeen := m.firstSeen(source, scan)
	switch distrust := m.distrust(source); {
	case source.Record.SawLastChange:
		return Change{Basis: ByRecord}
	case distrust != Trusted:
		return Change{Basis: ByFirstRead, By: firstSeen, Distrust: distrust}
	case source.Record.Current: // The record has this timestamp, and KICK knows which Pods of its second came later.
		return Change{Basis: ByTimestamp}
	default:
		return Change{Basis: ByTimestamp, By: source.Timestamps.LastWrite.Add(time.Second)}
	}
}

// distrust checks the timestamps against the versions that were seen with an old value. Only without those does the writer's name count.
func (m Memory) distrust(source *Source) Distrust {
	own := source.distrust()
	if own != Trusted && own != MergingWriter {
		return own
	}
	written := source.Timestamps.LastWrite
	writtenDuringRotation := !m.BeganAt.IsZero() && source.Timestamps.Created.After(m.BeganAt)
	gone := func(key string) bool { return !slices.Contains(source.Values.Keys, key) }
	for _, old := range []OldVersion{m.Places[source.Key], m.copies[source.Key].unexpected} {
		switch {
		case old.Version == "":
		case slices.ContainsFunc(old.Keys, gone):
			return KeyGone
		case !written.After(old.LastWrite), written.Add(clockTolerance).Before(old.LastSeen):
			return LaterWrite
		default:
			writtenDuringRotation = true
		}
	}
	switch {
	case own == MergingWriter && !writtenDuringRotation:
		return MergingWriter
	case source.writtenAfterNewerPod():
		return LaterWrite
	default:
		return Trusted
	}
}

// distrust is what the metadata of the source shows by itself.
func (s *Source) distrust() Distrust {
	switch {
	case !s.Timestamps.Present:
		return NoTimestamp
	case s.Record.LostKey:
		return KeyGone
	case s.Timestamps.MergingWriter != "":
		return MergingWriter
	default:
		return Trusted
	}
}

// writtenAfterNewerPod reports whether a Pod is newer than every timestamp of the source, and yet older by its resourceVersion. That shows
// a write without a timestamp, whichever tool has made it. The opposite order proves nothing, because a Pod's status is written too.
func (s *Source) writtenAfterNewerPod() bool {
	contradicts := func(pod Pod) bool {
		return pod.ScheduledAt.After(s.Timestamps.LastOfAny) && sourcerecord.IsOlder(pod.Version, s.Version)
	}
	return slices.ContainsFunc(s.Consumers, func(consumer Consumer) bool { return slices.ContainsFunc(consumer.Pods, contradicts) })
}

package sourcerecord

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Known limit: a key that has moved from data to binaryData counts as present, although a configMapKeyRef cannot read it.

// maxRemovedKeys is how many removed keys are remembered.
const maxRemovedKeys = 256

// Keys records the keys of a source, sorted by name. Most sources have one or two keys, for which a map would take several
// times the memory. Keys is nil if the source has too many keys; every change then counts for all keys.
type Keys []KeyRecord

// KeyRecord is the recorded state of one key.
type KeyRecord struct {
	Name string
	// Digest of the value, nil for a key that was removed.
	Digest []byte
	// ChangedAt is when the value was last changed, added or removed.
	ChangedAt time.Time
	// Added is true while the key has its first value, and KICK has read the version before, which lacked the key.
	Added bool
	// Previous are the last values before the current one.
	Previous PreviousVersions
}

// KeysOf sorts records by name. If a name is repeated, the first record wins.
func KeysOf(records ...KeyRecord) Keys {
	keys := make(Keys, len(records))
	copy(keys, records)
	slices.SortStableFunc(keys, func(a, b KeyRecord) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(keys, func(a, b KeyRecord) bool { return a.Name == b.Name })
}

// Get looks up the record of a key.
func (k Keys) Get(name string) (KeyRecord, bool) {
	i, known := slices.BinarySearchFunc(k, name, func(r KeyRecord, name string) int { return cmp.Compare(r.Name, name) })
	if !known {
		return KeyRecord{}, false
	}
	return k[i], true
}

// AffectedByChange reports whether a reference reads a key that changed at the given time. If the keys are not recorded, every reference
// counts as affected.
func (k Keys) AffectedByChange(reference sourceref.Reference, change time.Time) bool {
	return k == nil || slices.ContainsFunc(k, func(key KeyRecord) bool { return key.changedThen(change) && reference.Reads(key.Name) })
}

// changedThen reports whether one of the key's values on record was written at the given time.
func (r KeyRecord) changedThen(change time.Time) bool {
	return r.ChangedAt.Equal(change) || slices.ContainsFunc(r.Previous, func(v PreviousVersion) bool { return v.Since.Equal(change) })
}

// unlistedKeys stands for all keys that may have been removed while the source had too many to record. No real key has this name.
const unlistedKeys = ""

// observe returns the keys after a change of the source. before is the period in which the source had its previous content.
// consecutive is true if no version lies between, in which a new key could have had another value.
func (k Keys) observe(seen map[string][]byte, before Span, changedAt time.Time, consecutive bool) Keys {
	if seen == nil {
		return nil
	}
	next := k.newList(len(seen), changedAt)
	for name, digest := range seen {
		known, ok := k.Get(name)
		if !ok {
			known = KeyRecord{Name: name, ChangedAt: before.Since}
		}
		if !bytes.Equal(known.Digest, digest) {
			known = known.withValue(digest, before.Until, changedAt)
			known.Added = !ok && k.complete() && consecutive
		}
		if k == nil { // The source had too many keys, so their previous values are unknown.
			known.Previous = nil
		}
		next = append(next, known)
	}
	return KeysOf(append(next, k.removedKeys(seen, before.Until, changedAt)...)...)
}

// withValue returns the record after a change. A nil digest removes the key.
func (r KeyRecord) withValue(digest []byte, replacedAt, changedAt time.Time) KeyRecord {
	return KeyRecord{Name: r.Name, Digest: digest, ChangedAt: changedAt, Previous: r.Previous.add(r.Digest, r.ChangedAt, replacedAt)}
}

// complete reports whether the records name every key that KICK has seen in the source.
func (k Keys) complete() bool {
	_, truncated := k.Get(unlistedKeys)
	return k != nil && !truncated
}

// newList starts a new list of records. It adds a record named unlistedKeys if the source had too many keys before.
func (k Keys) newList(seen int, changedAt time.Time) []KeyRecord {
	next := make([]KeyRecord, 0, seen)
	if k == nil {
		next = append(next, KeyRecord{Name: unlistedKeys, ChangedAt: changedAt})
	}
	return next
}

// removedKeys returns the records of up to maxRemovedKeys keys that are missing from seen, the most recently removed first. Newly removed
// keys get the timestamp changedAt.
func (k Keys) removedKeys(seen map[string][]byte, replacedAt, changedAt time.Time) (removed []KeyRecord) {
	for _, known := range k {
		if _, present := seen[known.Name]; !present {
			removed = append(removed, known)
		}
	}
	slices.SortFunc(removed, func(a, b KeyRecord) int {
		return cmp.Or(min(len(b.Digest), 1)-min(len(a.Digest), 1), b.ChangedAt.Compare(a.ChangedAt), cmp.Compare(a.Name, b.Name))
	})
	removed = removed[:min(len(removed), maxRemovedKeys)]
	for i := range removed {
		if removed[i].Digest != nil {
			removed[i] = removed[i].withValue(nil, replacedAt, changedAt)
		}
	}
	return removed
}

// anyRemoved reports whether a key has been removed since the record was made.
func (k Keys) anyRemoved(seen map[string][]byte) bool {
	return seen != nil && slices.ContainsFunc(k, func(known KeyRecord) bool {
		_, present := seen[known.Name]
		return known.Digest != nil && !present
	})
}

// rebase returns the keys with new digests. Known keys keep their change time unless the source was written since. In that
// case all keys count as changed, because old and new digests cannot be compared.
func (k Keys) rebase(seen map[string][]byte, changedAt time.Time, written bool) Keys {
	if seen == nil {
		return nil
	}
	next := k.newList(len(seen), changedAt)
	for name, digest := range seen {
		known, _ := k.Get(name)
		if written || known.ChangedAt.IsZero() {
			known = KeyRecord{Name: name, ChangedAt: changedAt}
		}
		known.Previous = known.Previous.WithNewDigest(known.Digest, digest)
		known.Digest = digest
		next = append(next, known)
	}
	for _, removed := range k.removedKeys(seen, changedAt, changedAt) {
		removed.Previous = removed.Previous.WithNewDigest(nil, nil)
		next = append(next, removed)
	}
	return KeysOf(next...)
}

// ChangeTimesFor returns when the content that a reference consumes last changed, and the change time of each consumed key. Both
// are empty if none of the keys ever existed.
func (r Record) ChangeTimesFor(reference sourceref.Reference) (changedAt time.Time, keys map[string]time.Time) {
	recreatedAt := r.absencesFor(reference).lastEnd()
	if reference.AllKeys || r.Keys == nil {
		return timeutil.Latest(r.ChangedAt, recreatedAt), nil
	}
	keys = map[string]time.Time{}
	for _, name := range reference.Keys {
		known, ok := r.Keys.Get(name)
		if !ok {
			known, ok = r.Keys.Get(unlistedKeys)
		}
		if ok {
			keys[name] = known.ChangedAt
			changedAt = timeutil.Latest(changedAt, known.ChangedAt, recreatedAt)
		}
	}
	return changedAt, keys
}

// SameContentPeriods lists the earlier spans in which a reference consumed the current content. A Pod from before a version
// that KICK could not read may have any content.
func (r Record) SameContentPeriods(reference sourceref.Reference) []Span {
	spans := r.absencesFor(reference).between()
	keys := reference.Keys
	if reference.AllKeys || r.Keys == nil {
		spans = intersect(spans, append(r.Previous.spansOf(r.Fingerprint), Span{Since: r.ChangedAt}))
		keys = nil
	}
	for _, name := range keys {
		known, ok := r.Keys.Get(name)
		if !ok {
			known, _ = r.Keys.Get(unlistedKeys)
		}
		spans = intersect(spans, append(known.Previous.spansOf(known.Digest), Span{Since: known.ChangedAt}))
	}
	spans = slices.DeleteFunc(spans, func(span Span) bool { return span.Until.IsZero() })
	if r.UnreadUntil.IsZero() {
		return spans
	}
	if changedAt, _ := r.ChangeTimesFor(reference); changedAt.Before(r.UnreadUntil) {
		return spans // KICK had checked this change before it missed versions.
	}
	return PeriodsAfter(spans, r.UnreadUntil)
}

// LastChanges lists the last few changes of the content that a reference consumes, newest first and without gaps.
func (r Record) LastChanges(reference sourceref.Reference) (times []time.Time) {
	add := func(changedAt time.Time, previous PreviousVersions) {
		times = append(times, changedAt)
		for _, version := range previous.newest() {
			times = append(times, version.Since)
		}
	}
	if reference.AllKeys || r.Keys == nil {
		add(r.ChangedAt, r.Previous)
	}
	for _, name := range reference.Keys {
		if known, ok := r.Keys.Get(name); ok && !reference.AllKeys {
			add(known.ChangedAt, known.Previous)
		}
	}
	for _, absence := range r.absencesFor(reference) {
		times = append(times, absence.Until)
	}
	slices.SortFunc(times, func(a, b time.Time) int { return b.Compare(a) })
	times = slices.CompactFunc(times, time.Time.Equal)
	return times[:min(len(times), minPreviousVersions+1)]
}

// MissingKey returns the first required key that the source does not have, empty for none.
func (r Record) MissingKey(reference sourceref.Reference) string {
	if r.Keys == nil {
		return ""
	}
	for _, name := range reference.RequiredKeys {
		if known, _ := r.Keys.Get(name); known.Digest == nil {
			return name
		}
	}
	return ""
}

// CreationAt returns what the change at changedAt created. It is nil if the change only replaced values that are on record. So a source
// that was deleted and recreated with other content does not count as created.
func (r Record) CreationAt(changedAt time.Time) *Creation {
	creation := Creation{Source: changedAt.Equal(r.CreatedAt)}
	if r.CreatedAt.IsZero() {
		creation.Source = IsFirstReadTime(changedAt)
	}
	creation.Observed = creation.Source && r.CreationObserved
	for _, key := range r.Keys {
		if key.Added && key.ChangedAt.Equal(changedAt) {
			creation.Keys = append(creation.Keys, key.Name)
		}
	}
	if !creation.Source && len(creation.Keys) == 0 {
		return nil
	}
	return &creation
}

package observation

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/instant"
)

// maxRemoved is how many removed keys are remembered.
const maxRemoved = 256

// Keys records the keys of a source, sorted by name. Most sources have one or two keys, for which a map would take several
// times the memory. Keys is nil if the source has too many keys; every change then counts for all keys.
type Keys []KeyRecord

// KeyRecord is the recorded state of one key.
type KeyRecord struct {
	Name string
	// Digest of the value, nil for a key that was removed.
	Digest []byte
	// ChangedAt is when the value last changed, appeared or went.
	ChangedAt time.Time
	// Added is true while the key has its first value, and KICK has seen the source without the key.
	Added bool
	// Earlier are the last values before the present one.
	Earlier Stints
}

// KeysOf sorts records by name. If a name is repeated, the first record wins.
func KeysOf(records ...KeyRecord) Keys {
	keys := make(Keys, len(records))
	copy(keys, records)
	slices.SortStableFunc(keys, func(a, b KeyRecord) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(keys, func(a, b KeyRecord) bool { return a.Name == b.Name })
}

// Of looks up the record of a key.
func (k Keys) Of(name string) (KeyRecord, bool) {
	i, known := slices.BinarySearchFunc(k, name, func(r KeyRecord, name string) int { return cmp.Compare(r.Name, name) })
	if !known {
		return KeyRecord{}, false
	}
	return k[i], true
}

// ReadAt reports whether a reference reads a key that changed at some time. Without a record of the keys, it is assumed to.
func (k Keys) ReadAt(reference deps.Reference, change time.Time) bool {
	return k == nil || slices.ContainsFunc(k, func(key KeyRecord) bool {
		changedThen := key.ChangedAt.Equal(change) || slices.ContainsFunc(key.Earlier, func(s Stint) bool { return s.Since.Equal(change) })
		return changedThen && reference.Reads(key.Name)
	})
}

// unlisted stands for all keys that may have been removed while the source had too many to record. No real key has this name.
const unlisted = ""

// observe returns the keys after a change of the source. The former content lasted for the span before.
func (k Keys) observe(seen map[string][]byte, before Span, changedAt time.Time) Keys {
	if seen == nil {
		return nil
	}
	next := k.begin(len(seen), changedAt)
	for name, digest := range seen {
		known, ok := k.Of(name)
		if !ok {
			known = KeyRecord{Name: name, ChangedAt: before.Since}
		}
		if !bytes.Equal(known.Digest, digest) {
			known = known.replaced(digest, before.Until, changedAt)
			known.Added = !ok && k.complete()
		}
		if k == nil { // The source had too many keys, so their former values are unknown.
			known.Earlier = nil
		}
		next = append(next, known)
	}
	return KeysOf(append(next, k.without(seen, before.Until, changedAt)...)...)
}

// replaced returns the record after a change. A nil digest removes the key.
func (r KeyRecord) replaced(digest []byte, left, changedAt time.Time) KeyRecord {
	return KeyRecord{Name: r.Name, Digest: digest, ChangedAt: changedAt, Earlier: r.Earlier.ended(r.Digest, r.ChangedAt, left)}
}

// complete reports whether the records name every key that KICK has seen in the source.
func (k Keys) complete() bool {
	_, forgot := k.Of(unlisted)
	return k != nil && !forgot
}

// begin starts a new list of records. It adds the record unlisted if the source had too many keys before.
func (k Keys) begin(seen int, changedAt time.Time) []KeyRecord {
	next := make([]KeyRecord, 0, seen)
	if k == nil {
		next = append(next, KeyRecord{Name: unlisted, ChangedAt: changedAt})
	}
	return next
}

// without returns the records of up to maxRemoved keys that are missing from seen, the most recently removed first. Newly removed keys
// get the timestamp changedAt.
func (k Keys) without(seen map[string][]byte, left, changedAt time.Time) (gone []KeyRecord) {
	for _, known := range k {
		if _, present := seen[known.Name]; !present {
			gone = append(gone, known)
		}
	}
	slices.SortFunc(gone, func(a, b KeyRecord) int {
		return cmp.Or(min(len(b.Digest), 1)-min(len(a.Digest), 1), b.ChangedAt.Compare(a.ChangedAt), cmp.Compare(a.Name, b.Name))
	})
	gone = gone[:min(len(gone), maxRemoved)]
	for i := range gone {
		if gone[i].Digest != nil {
			gone[i] = gone[i].replaced(nil, left, changedAt)
		}
	}
	return gone
}

// lost reports whether a key has been removed since the record was made.
func (k Keys) lost(seen map[string][]byte) bool {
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
	next := k.begin(len(seen), changedAt)
	for name, digest := range seen {
		known, _ := k.Of(name)
		if written || known.ChangedAt.IsZero() {
			known = KeyRecord{Name: name, ChangedAt: changedAt}
		}
		known.Digest, known.Earlier = digest, known.Earlier.Redigested(known.Digest, digest)
		next = append(next, known)
	}
	for _, gone := range k.without(seen, changedAt, changedAt) {
		gone.Earlier = gone.Earlier.Redigested(nil, nil)
		next = append(next, gone)
	}
	return KeysOf(next...)
}

// Consumed returns when the content that a reference consumes last changed, and the change time of each consumed key. Both
// are empty if none of the keys ever existed.
func (r Record) Consumed(reference deps.Reference) (changedAt time.Time, keys map[string]time.Time) {
	if reference.Whole || r.Keys == nil {
		return r.ChangedAt, nil
	}
	keys = map[string]time.Time{}
	for _, name := range reference.Keys {
		known, ok := r.Keys.Of(name)
		if !ok {
			known, ok = r.Keys.Of(unlisted)
		}
		if ok {
			keys[name] = known.ChangedAt
			changedAt = instant.Latest(changedAt, known.ChangedAt)
		}
	}
	return changedAt, keys
}

// Returned lists the earlier spans in which a reference consumed the present content.
func (r Record) Returned(reference deps.Reference) []Span {
	if reference.Whole || r.Keys == nil {
		return r.Earlier.of(r.Fingerprint)
	}
	spans := []Span{{}}
	for _, name := range reference.Keys {
		known, ok := r.Keys.Of(name)
		if !ok {
			known, _ = r.Keys.Of(unlisted)
		}
		spans = overlaps(spans, append(known.Earlier.of(known.Digest), Span{Since: known.ChangedAt}))
	}
	return slices.DeleteFunc(spans, func(span Span) bool { return span.Until.IsZero() })
}

// LastChanges lists the last few changes of the content that a reference consumes, newest first and without gaps.
func (r Record) LastChanges(reference deps.Reference) (times []time.Time) {
	add := func(changedAt time.Time, earlier Stints) {
		times = append(times, changedAt)
		for _, stint := range earlier.newest() {
			times = append(times, stint.Since)
		}
	}
	if reference.Whole || r.Keys == nil {
		add(r.ChangedAt, r.Earlier)
	}
	for _, name := range reference.Keys {
		if known, ok := r.Keys.Of(name); ok && !reference.Whole {
			add(known.ChangedAt, known.Earlier)
		}
	}
	slices.SortFunc(times, func(a, b time.Time) int { return b.Compare(a) })
	times = slices.CompactFunc(times, time.Time.Equal)
	return times[:min(len(times), keptStints+1)]
}

// Lacks returns the first required key that the source does not have, empty for none.
func (r Record) Lacks(reference deps.Reference) string {
	if r.Keys == nil {
		return ""
	}
	for _, name := range reference.RequiredKeys {
		if known, _ := r.Keys.Of(name); known.Digest == nil {
			return name
		}
	}
	return ""
}

// Debut describes the change at changedAt. It is nil if all that the change wrote had an earlier value on record. So a source that
// was deleted and recreated with other content has no debut.
func (r Record) Debut(changedAt time.Time) *Debut {
	debut := Debut{Source: changedAt.Equal(r.CreatedAt)}
	if r.CreatedAt.IsZero() {
		debut.Source = changedAt.Equal(changedAt.Truncate(time.Second)) // Only first sights are dated in whole seconds.
	}
	debut.Witnessed = debut.Source && r.Witnessed
	for _, key := range r.Keys {
		if key.Added && key.ChangedAt.Equal(changedAt) {
			debut.Keys = append(debut.Keys, key.Name)
		}
	}
	if !debut.Source && len(debut.Keys) == 0 {
		return nil
	}
	return &debut
}

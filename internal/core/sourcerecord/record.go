// Package sourcerecord compares a source with its record. It decides whether the content changed, and when.
package sourcerecord

import (
	"bytes"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/fingerprint"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Known extra restart: KICK records too late a time for a change: by up to three seconds because of clock skew, or by the length of its
// downtime if the API server recorded no timestamp for the write.

// Precision is the resolution of change times. The ledger and the status of requests both store this resolution, so copying a change time
// between them never rounds it.
const Precision = time.Microsecond

// IsFirstReadTime reports whether a change time comes from KICK's first read of a source, and not from a change that KICK saw. A first read
// copies a timestamp of the API server, which has whole seconds, while changeTime returns a time within a second. Requests, and records
// from older versions of KICK, store the difference in no other way.
func IsFirstReadTime(changedAt time.Time) bool { return changedAt.Nanosecond() == 0 }

// Record is the stored state of a source.
type Record struct {
	// ResourceVersion last seen.
	ResourceVersion string
	// ChangedAt is when the content last changed, in whole units of Precision.
	ChangedAt time.Time
	// LastWrite is the latest SourceState.LastWrite, even of a write that kept the content. It shows whether a later write has updated a
	// timestamp in managedFields.
	LastWrite time.Time
	// CreatedAt is the creation time of the source at the first read. It is zero in records from older versions of KICK.
	CreatedAt time.Time
	// Fingerprint is the digest of the content, made under KeyID and Encoding.
	Fingerprint []byte
	KeyID       string
	Encoding    int32
	// Keys holds the record of each key, nil if the source has too many.
	Keys Keys
	// Pending is true while the change may not have reached every consumer.
	Pending bool
	// Previous are the last versions of the content before the current version.
	Previous PreviousVersions
	// Tried are older versions that other namespaces may still have, and that a canary has tried for them.
	Tried PreviousVersions
	// Absences are the last periods in which the source was deleted.
	Absences Absences
	// Emptied is true while a Secret that had content has none.
	Emptied bool
	// FirstReadAt is the change time that KICK recorded at the first read. It is zero in records from older versions of KICK.
	FirstReadAt time.Time
	// CreationObserved is true if KICK saw the source being created, and did not merely find it.
	CreationObserved bool
	// UnreadUntil is the last second in which the source may have had content that KICK could not read any more, zero for none.
	UnreadUntil time.Time
	// Certificates are the last values of the key tls.crt, oldest first.
	Certificates []Certificate
	// Immutable is true while the source is immutable.
	Immutable bool
	// ImmutableRecreated is true once an immutable source has been recreated with the same name. A kubelet stops watching an immutable
	// source, and serves its cached copy while any Pod on its node uses the name. KICK cannot see when the last such copy is gone.
	ImmutableRecreated bool
}

// NoVersion is the version of a source that does not exist.
const NoVersion = "0"

// SourceState is a source as the API server returned it.
type SourceState struct {
	ResourceVersion string
	// PreviousVersion is the version just before this one. It is NoVersion if this one created the source, and empty if it is not known.
	PreviousVersion string
	// MayFollowUnread is true if KICK could not read back to the recorded version: older versions have expired, or are too many.
	MayFollowUnread bool
	// LastDeletion is the last deletion that the watch has shown of a source of this name.
	LastDeletion Deletion
	// LastWrite is the latest of the creation and the writes that have a timestamp in managedFields.
	LastWrite time.Time
	// CreatedAt is when the API server created the source.
	CreatedAt time.Time
	// PolicyExisted is true if a policy applied to the namespace at CreatedAt. Only a first read needs this field.
	PolicyExisted bool
	Fingerprint   []byte
	KeyID         string
	// Keys holds the digest of each value, nil if the source has too many keys.
	Keys map[string][]byte
	// Empty is true for a Secret without content. An empty ConfigMap is content like any other.
	Empty bool
	// RequiredKeys names the keys that the type of the Secret requires. The Secret is empty if they are blank. Nil stands for all keys.
	RequiredKeys []string
	Immutable    bool
	// SyncedByCSI is true for a Secret of the Secrets Store CSI driver, whose writes mostly keep the content.
	SyncedByCSI bool
	// CertificateExpiresAt is the expiry time of the certificate in tls.crt, zero for none.
	CertificateExpiresAt time.Time

	// readWithPrevious is true if KICK has read an earlier write of content only together with this one.
	readWithPrevious bool
}

// follows reports whether it is certain that no version lies between a record and this state.
func (s SourceState) follows(record *Record) bool { return s.PreviousVersion == record.ResourceVersion }

// Differs reports whether the state shows a write of content since the record: it has a later timestamp, or other content.
func (s SourceState) Differs(record *Record) bool {
	sameHash := record.KeyID == s.KeyID && record.Encoding == fingerprint.Encoding
	otherContent := sameHash && !bytes.Equal(record.Fingerprint, s.Fingerprint)
	return otherContent || s.LastWrite.After(record.LastWrite)
}

// Result says how a source differs from its record.
type Result string

// The results.
const (
	// Baseline: KICK has read the Secret or ConfigMap for the first time. Running Pods may have older content.
	Baseline Result = "Baseline"
	// Rebased: the ledger record was made with another hash key or encoding, so KICK cannot compare the content.
	Rebased Result = "Rebased"
	// NoChange: the resourceVersion and the content are the same as in the ledger.
	NoChange Result = "NoChange"
	// MetaOnly: the resourceVersion changed and the content did not, for example because of a new label.
	MetaOnly Result = "MetaOnly"
	// Recreated: the object was deleted and created again with the same content.
	Recreated Result = "Recreated"
	// ContentChanged: the content changed.
	ContentChanged Result = "Relevant"
)

// ContentIsNew reports whether consumers may have to be checked.
func (r Result) ContentIsNew() bool { return r != NoChange && r != MetaOnly }

// maxFutureWrite is how far in the future a recorded write may lie. A later timestamp comes from a damaged record. Observe ignores such a
// timestamp, because it would hide the timestamps of all further writes.
const maxFutureWrite = time.Hour

// Observe compares the state of a source with its record, which may be nil, and returns the record to keep. For NoChange and
// MetaOnly that is the old record with the new version. The time now must come from the API server's clock.
func Observe(record *Record, state SourceState, now time.Time) (Record, Result) {
	next, result := compare(record, state, now)
	next.Emptied = false
	if state.Empty && record != nil {
		next.Emptied = record.Emptied || record.hadContent(state, result)
	}
	if !next.Emptied {
		next.recordCertificate(state.CertificateExpiresAt)
	}
	next.Immutable = state.Immutable
	if record == nil {
		return next, result
	}
	next.ImmutableRecreated = record.ImmutableRecreated || record.replacedImmutable(state, next, result)
	next.UnreadUntil = record.UnreadUntil
	if state.MayFollowUnread || record.deletedUnread(state) {
		next.UnreadUntil = timeutil.Latest(state.LastWrite, next.ChangedAt.Truncate(time.Second)) // A change may have no timestamp.
	}
	return next, result
}

// ObserveAll is Observe for several versions, oldest first. The result is that of the last version that changed something.
func ObserveAll(record *Record, states []SourceState, now time.Time) (next Record, result Result) {
	lastWrite := states[len(states)-1].LastWrite
	contentWritten := false
	for _, state := range states {
		writtenBy := now
		if lastWrite.After(state.LastWrite) {
			writtenBy = timeutil.Earliest(now, lastWrite.Add(time.Second-time.Millisecond))
		}
		state.readWithPrevious = contentWritten
		if record == nil || state.Differs(record) {
			contentWritten = true
		}
		observed, step := Observe(record, state, writtenBy)
		if result == "" || step.ContentIsNew() {
			result = step
		}
		record = &observed
	}
	return *record, result
}

// hadContent reports whether an empty Secret had content before. A Secret may have blank keys permanently, for example if it only holds a
// CA.
func (r *Record) hadContent(empty SourceState, result Result) bool {
	if result != ContentChanged {
		return false
	}
	return r.Keys == nil || slices.ContainsFunc(r.Keys, func(key KeyRecord) bool {
		required := empty.RequiredKeys == nil || slices.Contains(empty.RequiredKeys, key.Name)
		return required && !bytes.Equal(key.Digest, empty.Keys[key.Name])
	})
}

// replacedImmutable reports whether an immutable source has got other content. The record may not know that the source was immutable: an
// older release wrote the record, or the source was made immutable and replaced between two reads. So a recreated source also counts if it
// is immutable now.
func (r *Record) replacedImmutable(state SourceState, next Record, result Result) bool {
	recreated := state.CreatedAt.After(r.LastWrite) && next.ChangedAt.After(r.ChangedAt)
	if r.Immutable {
		return result == ContentChanged || recreated
	}
	return state.Immutable && recreated
}

func compare(record *Record, state SourceState, now time.Time) (Record, Result) {
	if record == nil {
		return firstRead(state, now), Baseline
	}
	recreated := record.wasRecreated(state)
	if known := *record; known.LastWrite.After(now.Add(maxFutureWrite)) {
		known.LastWrite = time.Time{}
		record = &known
	}
	if record.KeyID != state.KeyID || record.Encoding != fingerprint.Encoding {
		return rebase(*record, state, now), Rebased
	}
	next := *record
	changedAt := changeTime(*record, state, now)
	next.ResourceVersion = state.ResourceVersion
	next.LastWrite = timeutil.Latest(record.LastWrite, state.LastWrite)
	// Older releases recorded no fingerprint for an emptied Secret.
	stillEmpty := len(record.Fingerprint) == 0 && record.Emptied && state.Empty
	if !stillEmpty && !bytes.Equal(record.Fingerprint, state.Fingerprint) {
		replacedAt := now.Truncate(Precision)
		switch {
		case state.LastWrite.After(record.LastWrite):
			replacedAt = state.LastWrite
		case state.readWithPrevious: // The write may have followed the previous one at once.
			replacedAt = timeutil.Latest(record.LastWrite, record.ChangedAt)
		}
		next.Previous = record.Previous.add(record.Fingerprint, record.ChangedAt, replacedAt)
		next.Keys = record.Keys.observe(state.Keys, Span{record.ChangedAt, replacedAt}, changedAt, state.follows(record))
		next.ChangedAt = changedAt
		next.Fingerprint = state.Fingerprint
		next.Pending = true
	}
	if recreated {
		next.Absences = record.withAbsence(state, changedAt)
		next.Pending = true
	}
	switch {
	case next.ChangedAt.Equal(changedAt):
		return next, ContentChanged
	case recreated:
		return next, Recreated
	case record.ResourceVersion == state.ResourceVersion:
		return next, NoChange
	default:
		return next, MetaOnly
	}
}

// creationObservedWithin is how soon after its creation KICK has to read a source to have seen that creation. It allows for a change of
// leader.
const creationObservedWithin = time.Minute

// firstRead returns the first record of a source. For a Secret that the CSI driver syncs, the creation time is the change time: the last
// write is never more than minutes old, and would restart every consumer. The driver creates the Secret for a Pod that has yet to start, so
// that creation never counts as observed.
func firstRead(state SourceState, now time.Time) Record {
	written := state.LastWrite
	if state.SyncedByCSI {
		state.LastWrite = state.CreatedAt
	}
	record := baseline(state)
	record.LastWrite = written
	justCreated := written.Equal(state.CreatedAt) && now.Before(written.Add(creationObservedWithin))
	record.CreationObserved = justCreated && state.PolicyExisted && !state.SyncedByCSI
	return record
}

func baseline(state SourceState) Record {
	return Record{
		ResourceVersion: state.ResourceVersion,
		ChangedAt:       state.LastWrite.Truncate(Precision),
		FirstReadAt:     state.LastWrite.Truncate(Precision),
		LastWrite:       state.LastWrite,
		CreatedAt:       state.CreatedAt,
		Fingerprint:     state.Fingerprint,
		KeyID:           state.KeyID,
		Encoding:        fingerprint.Encoding,
		Keys:            Keys{}.rebase(state.Keys, state.LastWrite.Truncate(Precision), true),
		Pending:         true,
	}
}

// rebase records the content under the current key. The digests cannot be compared, so the API server's timestamps decide: the source has
// changed if its last write is later than the recorded one. A missing key also proves a change, although the removal of a key updates no
// timestamp.
func rebase(record Record, state SourceState, now time.Time) Record {
	next := baseline(state)
	written := state.LastWrite.After(record.LastWrite)
	next.Pending = record.Pending || written
	next.ChangedAt = timeutil.Latest(next.ChangedAt, record.ChangedAt)
	switch {
	case written:
	case record.Keys.anyRemoved(state.Keys):
		next.ChangedAt = changeTime(record, state, now)
		next.Pending = true
	default:
		next.ChangedAt = record.ChangedAt
	}
	next.Keys = record.Keys.rebase(state.Keys, next.ChangedAt, written)
	next.LastWrite = timeutil.Latest(next.LastWrite, record.LastWrite)
	next.CreatedAt = record.CreatedAt
	next.Certificates = record.Certificates
	next.Absences = record.Absences
	next.FirstReadAt = record.FirstReadAt
	next.CreationObserved = record.CreationObserved
	if next.ChangedAt.Equal(record.ChangedAt) {
		next.Previous = record.Previous.WithNewDigest(record.Fingerprint, state.Fingerprint)
	}
	return next
}

// changeTime returns the time to record for a change of content.
//
// The API server records a timestamp for most writes, in whole seconds. If now lies within that second, now is more exact. Otherwise the
// change time is the end of the second. With an earlier time, a Pod that was scheduled in that second, but before the change, would count
// as up to date.
//
// The API server updates no timestamp for a write that only removes a key, a second write in one second, or a write that strips
// managedFields. The change time of these writes is now. The same goes for a missing key if the version before is unknown,
// because the removal may have followed the write that has the timestamp.
//
// The change times of a source never go back, so a comparison shows whether a restart covers a change.
func changeTime(record Record, state SourceState, now time.Time) time.Time {
	now = now.Truncate(Precision)
	lastWrite := state.LastWrite
	changed := timeutil.Latest(now, lastWrite)
	mayBeLaterRemoval := state.PreviousVersion == "" && record.Keys.anyRemoved(state.Keys)
	if lastWrite.After(record.LastWrite) {
		endOfSecond := lastWrite.Add(time.Second - Precision)
		tooLate := changed.After(endOfSecond) && !mayBeLaterRemoval
		if tooLate || !now.After(lastWrite) {
			changed = endOfSecond
		}
	}
	return timeutil.Latest(changed, record.LastChange().Add(Precision))
}

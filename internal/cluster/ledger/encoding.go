package ledger

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/intern"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func encode(source sourceref.Source, record sourcerecord.Record) v1alpha1.SourceRecord {
	stored := v1alpha1.SourceRecord{
		Kind:            source.Kind,
		Name:            source.Name,
		ResourceVersion: record.ResourceVersion,
		ChangedAt:       metav1.NewMicroTime(record.ChangedAt),
		LastWrite:       metav1.NewTime(record.LastWrite),
		CreatedAt:       metav1.NewTime(record.CreatedAt),
		Fingerprint:     record.Fingerprint,
		KeyID:           record.KeyID,
		Encoding:        record.Encoding,
		Keys:            encodeKeys(record.Keys),
		KeysOmitted:     record.Keys == nil,
		Pending:         record.Pending,
		Earlier:         encodeVersions(record.Previous),
		Tried:           encodeVersions(record.Tried),
		Emptied:         record.Emptied,
		FirstSight:      metav1.NewTime(record.FirstReadAt),
		Witnessed:       record.CreationObserved,
		UnreadUntil:     metav1.NewTime(record.UnreadUntil),
		Immutable:       record.Immutable,
		Reborn:          record.ImmutableRecreated,
	}
	for _, absence := range record.Absences {
		stored.Absences = append(stored.Absences, span(absence.Since, absence.Until))
	}
	for _, certificate := range record.Certificates {
		stored.Certificates = append(stored.Certificates, span(certificate.Since, certificate.ExpiresAt))
	}
	return stored
}

func span(from, until time.Time) v1alpha1.RecordedSpan {
	return v1alpha1.RecordedSpan{From: metav1.NewMicroTime(from), Until: metav1.NewMicroTime(until)}
}

// decode returns false for a record without a valid kind and name.
func decode(record *v1alpha1.SourceRecord) (name sourceref.Source, decoded sourcerecord.Record, readable bool) {
	name = sourceref.Source{Kind: record.Kind, Name: record.Name}
	if name.Name == "" || !source.IsKind(name.Kind) {
		return name, sourcerecord.Record{}, false
	}
	decoded = sourcerecord.Record{
		ResourceVersion:    record.ResourceVersion,
		ChangedAt:          record.ChangedAt.Time,
		LastWrite:          record.LastWrite.Time,
		CreatedAt:          record.CreatedAt.Time,
		Fingerprint:        record.Fingerprint,
		KeyID:              intern.String(record.KeyID),
		Encoding:           record.Encoding,
		Keys:               decodeKeys(record),
		Pending:            record.Pending,
		Previous:           decodeVersions(record.Earlier),
		Tried:              decodeVersions(record.Tried),
		Emptied:            record.Emptied,
		FirstReadAt:        record.FirstSight.Time,
		CreationObserved:   record.Witnessed,
		UnreadUntil:        record.UnreadUntil.Time,
		Immutable:          record.Immutable,
		ImmutableRecreated: record.Reborn,
	}
	migrateGaps(record, &decoded)
	for _, stored := range record.Absences {
		decoded.Absences = append(decoded.Absences, sourcerecord.Span{Since: stored.From.Time, Until: stored.Until.Time})
	}
	for _, stored := range record.Certificates {
		decoded.Certificates = append(decoded.Certificates, sourcerecord.Certificate{Since: stored.From.Time, ExpiresAt: stored.Until.Time})
	}
	return name, decoded, true
}

func encodeVersions(versions sourcerecord.PreviousVersions) (list []v1alpha1.RecordedSpan) {
	for _, version := range versions {
		recorded := span(version.Since, version.Until)
		recorded.Digest = version.Digest
		list = append(list, recorded)
	}
	return list
}

func decodeVersions(list []v1alpha1.RecordedSpan) (versions sourcerecord.PreviousVersions) {
	for _, recorded := range list {
		span := sourcerecord.Span{Since: recorded.From.Time, Until: recorded.Until.Time}
		versions = append(versions, sourcerecord.PreviousVersion{Span: span, Digest: recorded.Digest})
	}
	return versions
}

func encodeKeys(keys sourcerecord.Keys) []v1alpha1.KeyRecord {
	var list []v1alpha1.KeyRecord
	for _, key := range keys {
		list = append(list, v1alpha1.KeyRecord{
			Name: key.Name, Digest: key.Digest, ChangedAt: metav1.NewMicroTime(key.ChangedAt), Added: key.Added,
			Earlier: encodeVersions(key.Previous),
		})
	}
	return list
}

func decodeKeys(record *v1alpha1.SourceRecord) sourcerecord.Keys {
	if record.KeysOmitted {
		return nil
	}
	keys := make([]sourcerecord.KeyRecord, len(record.Keys))
	for i, key := range record.Keys {
		keys[i] = sourcerecord.KeyRecord{
			Name: intern.String(key.Name), Digest: key.Digest, ChangedAt: key.ChangedAt.Time, Added: key.Added,
			Previous: decodeVersions(key.Earlier),
		}
	}
	return sourcerecord.KeysOf(keys...)
}

// recordSize is about how many bytes a record takes in a ledger object.
func recordSize(source sourceref.Source, record sourcerecord.Record) int {
	const perRecord, perKey, perSpan = 420, 115, 150
	size := perRecord + len(source.Name) + perSpan*(len(record.Previous)+len(record.Tried)+len(record.Absences)+len(record.Certificates))
	for _, key := range record.Keys {
		size += perKey + len(key.Name) + perSpan*len(key.Previous)
	}
	return size
}

// encodedRecords are the records of one write, each with its encoding.
type encodedRecords map[sourceref.Source]*encodedRecord

type encodedRecord struct {
	record sourcerecord.Record
	stored v1alpha1.SourceRecord
}

// update encodes the records that are new or have changed. It lists all in a stable order, so that equal content is stored as equal bytes.
func (e encodedRecords) update(records map[sourceref.Source]sourcerecord.Record) (list []v1alpha1.SourceRecord, err error) {
	list = make([]v1alpha1.SourceRecord, 0, len(records))
	var record sourcerecord.Record // It escapes to the heap, so the loop shares one.
	for _, source := range slices.SortedFunc(maps.Keys(records), sourceref.Source.Compare) {
		known := e[source]
		if record = records[source]; known == nil || !reflect.DeepEqual(&known.record, &record) {
			known = &encodedRecord{record, encode(source, record)}
			if known.stored.Encoded, err = known.stored.MarshalJSON(); err != nil {
				return nil, fmt.Errorf("encode the record of %s: %w", source, err)
			}
			e[source] = known
		}
		list = append(list, known.stored)
	}
	return list, nil
}

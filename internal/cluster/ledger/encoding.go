package ledger

import (
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/intern"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/observation"
)

func encode(source deps.Source, record observation.Record) v1alpha1.SourceRecord {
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
		Emptied:         record.Emptied,
		FirstSight:      metav1.NewTime(record.FirstReadAt),
		Witnessed:       record.CreationObserved,
		Immutable:       record.Immutable,
		Reborn:          record.ImmutableRecreated,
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
func decode(record *v1alpha1.SourceRecord) (name deps.Source, decoded observation.Record, readable bool) {
	name = deps.Source{Kind: record.Kind, Name: record.Name}
	if name.Name == "" || !source.IsKind(name.Kind) {
		return name, observation.Record{}, false
	}
	decoded = observation.Record{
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
		Emptied:            record.Emptied,
		FirstReadAt:        record.FirstSight.Time,
		CreationObserved:   record.Witnessed,
		Immutable:          record.Immutable,
		ImmutableRecreated: record.Reborn,
	}
	migrateGaps(record, &decoded)
	for _, stored := range record.Certificates {
		decoded.Certificates = append(decoded.Certificates, observation.Certificate{Since: stored.From.Time, ExpiresAt: stored.Until.Time})
	}
	return name, decoded, true
}

func encodeVersions(versions observation.PreviousVersions) (list []v1alpha1.RecordedSpan) {
	for _, version := range versions {
		recorded := span(version.Since, version.Until)
		recorded.Digest = version.Digest
		list = append(list, recorded)
	}
	return list
}

func decodeVersions(list []v1alpha1.RecordedSpan) (versions observation.PreviousVersions) {
	for _, recorded := range list {
		span := observation.Span{Since: recorded.From.Time, Until: recorded.Until.Time}
		versions = append(versions, observation.PreviousVersion{Span: span, Digest: recorded.Digest})
	}
	return versions
}

func encodeKeys(keys observation.Keys) []v1alpha1.KeyRecord {
	var list []v1alpha1.KeyRecord
	for _, key := range keys {
		list = append(list, v1alpha1.KeyRecord{
			Name: key.Name, Digest: key.Digest, ChangedAt: metav1.NewMicroTime(key.ChangedAt), Added: key.Added,
			Earlier: encodeVersions(key.Previous),
		})
	}
	return list
}

func decodeKeys(record *v1alpha1.SourceRecord) observation.Keys {
	if record.KeysOmitted {
		return nil
	}
	keys := make([]observation.KeyRecord, len(record.Keys))
	for i, key := range record.Keys {
		keys[i] = observation.KeyRecord{
			Name: intern.String(key.Name), Digest: key.Digest, ChangedAt: key.ChangedAt.Time, Added: key.Added,
			Previous: decodeVersions(key.Earlier),
		}
	}
	return observation.KeysOf(keys...)
}

// recordSize is about how many bytes a record takes in a ledger object.
func recordSize(source deps.Source, record observation.Record) int {
	const perRecord, perKey, perSpan = 420, 115, 150
	size := perRecord + len(source.Name) + perSpan*(len(record.Previous)+len(record.Certificates))
	for _, key := range record.Keys {
		size += perKey + len(key.Name) + perSpan*len(key.Previous)
	}
	return size
}

// encodeAll lists records in a stable order, so that equal content is stored as equal bytes.
func encodeAll(records map[deps.Source]observation.Record) []v1alpha1.SourceRecord {
	list := make([]v1alpha1.SourceRecord, 0, len(records))
	for _, source := range slices.SortedFunc(maps.Keys(records), deps.Source.Compare) {
		list = append(list, encode(source, records[source]))
	}
	return list
}

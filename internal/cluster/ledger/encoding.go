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
		Earlier:         encodeStints(record.Earlier),
		Emptied:         record.Emptied,
		FirstSight:      metav1.NewTime(record.FirstSight),
		Witnessed:       record.Witnessed,
		Immutable:       record.Immutable,
		Reborn:          record.Reborn,
	}
	for _, certificate := range record.Certificates {
		stored.Certificates = append(stored.Certificates, span(certificate.Since, certificate.EndsAt))
	}
	return stored
}

func span(from, until time.Time) v1alpha1.RecordedSpan {
	return v1alpha1.RecordedSpan{From: metav1.NewMicroTime(from), Until: metav1.NewMicroTime(until)}
}

// decode returns false for a record without a valid kind and name.
func decode(record *v1alpha1.SourceRecord) (name deps.Source, decoded observation.Record, readable bool) {
	name = deps.Source{Kind: record.Kind, Name: record.Name}
	if name.Name == "" || !source.Known(name.Kind) {
		return name, observation.Record{}, false
	}
	decoded = observation.Record{
		ResourceVersion: record.ResourceVersion,
		ChangedAt:       record.ChangedAt.Time,
		LastWrite:       record.LastWrite.Time,
		CreatedAt:       record.CreatedAt.Time,
		Fingerprint:     record.Fingerprint,
		KeyID:           intern.String(record.KeyID),
		Encoding:        record.Encoding,
		Keys:            decodeKeys(record),
		Pending:         record.Pending,
		Earlier:         decodeStints(record.Earlier),
		Emptied:         record.Emptied,
		FirstSight:      record.FirstSight.Time,
		Witnessed:       record.Witnessed,
		Immutable:       record.Immutable,
		Reborn:          record.Reborn,
	}
	migrateGaps(record, &decoded)
	for _, held := range record.Certificates {
		decoded.Certificates = append(decoded.Certificates, observation.Certificate{Since: held.From.Time, EndsAt: held.Until.Time})
	}
	return name, decoded, true
}

func encodeStints(stints observation.Stints) (list []v1alpha1.RecordedSpan) {
	for _, stint := range stints {
		recorded := span(stint.Since, stint.Until)
		recorded.Digest = stint.Digest
		list = append(list, recorded)
	}
	return list
}

func decodeStints(list []v1alpha1.RecordedSpan) (stints observation.Stints) {
	for _, recorded := range list {
		span := observation.Span{Since: recorded.From.Time, Until: recorded.Until.Time}
		stints = append(stints, observation.Stint{Span: span, Digest: recorded.Digest})
	}
	return stints
}

func encodeKeys(keys observation.Keys) []v1alpha1.KeyRecord {
	var list []v1alpha1.KeyRecord
	for _, key := range keys {
		list = append(list, v1alpha1.KeyRecord{
			Name: key.Name, Digest: key.Digest, ChangedAt: metav1.NewMicroTime(key.ChangedAt), Added: key.Added,
			Earlier: encodeStints(key.Earlier),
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
			Earlier: decodeStints(key.Earlier),
		}
	}
	return observation.KeysOf(keys...)
}

// weightOf is about how many bytes a record takes in a ledger object.
func weightOf(source deps.Source, record observation.Record) int {
	const ofRecord, ofKey, ofSpan = 420, 115, 150
	weight := ofRecord + len(source.Name) + ofSpan*(len(record.Earlier)+len(record.Certificates))
	for _, key := range record.Keys {
		weight += ofKey + len(key.Name) + ofSpan*len(key.Earlier)
	}
	return weight
}

// encodeAll lists records in a stable order, so that equal content is stored as equal bytes.
func encodeAll(records map[deps.Source]observation.Record) []v1alpha1.SourceRecord {
	list := make([]v1alpha1.SourceRecord, 0, len(records))
	for _, source := range slices.SortedFunc(maps.Keys(records), deps.Source.Compare) {
		list = append(list, encode(source, records[source]))
	}
	return list
}

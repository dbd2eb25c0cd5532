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
		ContentAt:       metav1.NewMicroTime(record.ContentAt),
		Immutable:       record.Immutable,
		Reborn:          record.Reborn,
	}
	for _, gap := range record.Gaps {
		stored.Gaps = append(stored.Gaps, span(gap.From, gap.Until))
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
		ContentAt:       record.ContentAt.Time,
		Immutable:       record.Immutable,
		Reborn:          record.Reborn,
	}
	for _, gap := range record.Gaps {
		decoded.Gaps = append(decoded.Gaps, observation.Gap{From: gap.From.Time, Until: gap.Until.Time})
	}
	for _, held := range record.Certificates {
		decoded.Certificates = append(decoded.Certificates, observation.Certificate{Since: held.From.Time, EndsAt: held.Until.Time})
	}
	return name, decoded, true
}

func encodeKeys(keys observation.Keys) []v1alpha1.KeyRecord {
	var list []v1alpha1.KeyRecord
	for _, key := range keys {
		list = append(list, v1alpha1.KeyRecord{Name: key.Name, Digest: key.Digest, ChangedAt: metav1.NewMicroTime(key.ChangedAt), Added: key.Added})
	}
	return list
}

func decodeKeys(record *v1alpha1.SourceRecord) observation.Keys {
	if record.KeysOmitted {
		return nil
	}
	keys := make([]observation.KeyRecord, len(record.Keys))
	for i, key := range record.Keys {
		keys[i] = observation.KeyRecord{Name: intern.String(key.Name), Digest: key.Digest, ChangedAt: key.ChangedAt.Time, Added: key.Added}
	}
	return observation.KeysOf(keys...)
}

// weightOf is about how many bytes a record takes in a ledger object.
func weightOf(source deps.Source, record observation.Record) int {
	const ofRecord, ofKey, ofSpan = 380, 115, 90
	weight := ofRecord + len(source.Name) + ofSpan*(len(record.Gaps)+len(record.Certificates))
	for _, key := range record.Keys {
		weight += ofKey + len(key.Name)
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

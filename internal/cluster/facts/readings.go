package facts

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/policy"
)

// Reading says how far KICK has read a source. It holds nothing that is derived from content.
type Reading struct {
	Source deps.Source `json:"source"`
	// Missing is true if the workload requires the source, and it does not exist. The other fields are empty then.
	Missing bool `json:"missing,omitempty"`
	// Unreadable is true if KICK has no permission on sources of this kind. The other fields are empty then.
	Unreadable bool `json:"unreadable,omitempty"`
	// Written is the present version of the source. Read is the version in the ledger, empty without a record.
	Written string `json:"written"`
	Read    string `json:"read,omitempty"`
	// WrittenAt and ReadAt are the last write by an owner of content in each of these versions. LastChange is the last change of any key.
	// ReadingOf leaves the three empty.
	WrittenAt  time.Time `json:"writtenAt,omitzero"`
	ReadAt     time.Time `json:"readAt,omitzero"`
	LastChange time.Time `json:"lastChange,omitzero"`
	// ChangedAt is the last change that concerns the workload. Appeared is true if that change created the source.
	ChangedAt time.Time `json:"changedAt,omitzero"`
	Appeared  bool      `json:"appeared,omitempty"`
	// Debut says in full what that change brought into being. Appeared stays for older plugins.
	Debut *observation.Debut `json:"debut,omitempty"`
	// Reborn is true if an immutable source was replaced under this name.
	Reborn bool `json:"reborn,omitempty"`
	// Returned lists the earlier times in which the source had the content of that change.
	Returned []observation.Span `json:"spans,omitempty"`
	// FirstSight is true if that change is only the date of the content that KICK found at its first read.
	FirstSight bool `json:"firstSight,omitempty"`
	// FoundAt is that date, whatever has changed since. It is zero if KICK saw the source being created.
	FoundAt time.Time `json:"foundAt,omitzero"`
	// Record is the ledger's record, with numbers in place of digests. The webhook adds it for the source that the user has named.
	Record *v1alpha1.SourceRecord `json:"record,omitempty"`
}

// Readings returns the readings of the sources that count for a workload, and of those that are unreadable, or required and missing.
func (s *Scopes) Readings(ctx context.Context, w *workload.Workload) ([]Reading, error) {
	scope, err := s.Of(ctx, w)
	if err != nil || !scope.Managed() {
		return nil, err
	}
	references, err := s.References(ctx, w, scope)
	if err != nil {
		return nil, err
	}
	var readings []Reading
	for _, reference := range references {
		if scope.CannotRead(reference.Kind) {
			if scope.Wants(reference.Kind) {
				readings = append(readings, Reading{Source: reference.Source, Unreadable: true})
			}
			continue
		}
		key := source.Key{Namespace: w.Key.Namespace, Source: reference.Source}
		metadata, err := s.Sources.Metadata(ctx, key)
		if err != nil {
			return nil, err
		}
		if metadata == nil && reference.Required {
			readings = append(readings, Reading{Source: key.Source, Missing: true})
		}
		if metadata == nil || !scope.AdmitsSource(source.Described(reference, metadata)) {
			continue
		}
		reading := Reading{Source: key.Source, Written: metadata.ResourceVersion}
		if record := s.Records.Get(key); record != nil {
			reading, _ = ReadingOf(scope, reference, metadata, record)
			reading.WrittenAt, reading.ReadAt, reading.LastChange = source.LastWrite(metadata), record.LastWrite, record.ChangedAt
		}
		readings = append(readings, reading)
	}
	return readings, nil
}

// ReadingOf applies a record to one consumer. It also returns the change times of the consumed keys, if only those count.
func ReadingOf(
	scope policy.Scope, reference deps.Reference, metadata *metav1.PartialObjectMetadata, record *observation.Record,
) (reading Reading, keys map[string]time.Time) {
	reading = Reading{Source: reference.Source, Written: metadata.ResourceVersion, Read: record.ResourceVersion, Reborn: record.Reborn}
	reading.ChangedAt, keys = ChangeFor(scope, reference, metadata, record)
	reference.Whole = keys == nil
	reading.Returned, reading.Debut = record.Returned(reference), record.Debut(reading.ChangedAt)
	reading.Appeared = reading.Debut != nil && reading.Debut.Source
	if !record.Witnessed {
		reading.FirstSight, reading.FoundAt = reading.ChangedAt.Equal(record.FirstSight), record.FirstSight
	}
	return reading, keys
}

// addTo notes the change of a source, if one concerns the workload.
func (r Reading) addTo(observed *assess.Observed) {
	if r.Unreadable {
		observed.Unreadable = append(observed.Unreadable, r.Source.String())
	}
	if r.ChangedAt.IsZero() {
		return
	}
	observed.Changes[r.Source], observed.Debuts[r.Source], observed.Returned[r.Source] = r.ChangedAt, r.Debut, r.Returned
	if r.FirstSight {
		observed.FirstSights[r.Source] = r.ChangedAt
	}
	if !r.FoundAt.IsZero() {
		observed.FoundAt[r.Source] = r.FoundAt
	}
	if r.Reborn {
		observed.Reborn = append(observed.Reborn, r.Source)
	}
}

// ObservedIn returns the changes that readings show.
func ObservedIn(readings []Reading) *assess.Observed {
	observed := newObserved()
	for _, reading := range readings {
		reading.addTo(&observed)
	}
	return &observed
}

package facts

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/observation"
)

// Reading says how far KICK has read a source. It holds nothing that is derived from content.
type Reading struct {
	Source deps.Source `json:"source"`
	// Written is the present version of the source. Read is the version in the ledger, empty without a record.
	Written string `json:"written"`
	Read    string `json:"read,omitempty"`
	// ChangedAt is the last change that concerns the workload. Appeared is true if that change created the source.
	ChangedAt time.Time `json:"changedAt,omitzero"`
	Appeared  bool      `json:"appeared,omitempty"`
	// Debut says in full what that change brought into being. Appeared stays for older plugins.
	Debut *observation.Debut `json:"debut,omitempty"`
	// Reborn is true if an immutable source was replaced under this name.
	Reborn bool `json:"reborn,omitempty"`
	// Returned is set if that change only brought back the content of an emptied Secret.
	Returned *observation.Return `json:"returned,omitempty"`
}

// Readings returns the readings of the sources that exist and count for a workload.
func (s *Scopes) Readings(ctx context.Context, w *workload.Workload) ([]Reading, error) {
	scope, err := s.Of(ctx, w)
	if err != nil {
		return nil, err
	}
	var readings []Reading
	for _, reference := range w.References() {
		key := source.Key{Namespace: w.Key.Namespace, Source: reference.Source}
		metadata, err := s.Sources.Metadata(ctx, key)
		if err != nil {
			return nil, err
		}
		if metadata == nil || !scope.AdmitsSource(labels.Set(metadata.Labels)) {
			continue
		}
		reading := Reading{Source: key.Source, Written: metadata.ResourceVersion}
		if record := s.Records.Get(key); record != nil {
			reading.ChangedAt, _ = ChangeFor(scope, reference, metadata, record)
			reading.Returned = returnFor(scope, reference, metadata, record)
			reading.Read, reading.Debut, reading.Reborn = record.ResourceVersion, record.Debut(reading.ChangedAt), record.Reborn
			reading.Appeared = reading.Debut != nil && reading.Debut.Source
		}
		readings = append(readings, reading)
	}
	return readings, nil
}

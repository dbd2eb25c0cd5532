package ledger

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// Snapshot is a read-only copy of the ledger. It holds change times and key names but no digests, so its readers cannot leak any.
type Snapshot struct {
	records map[source.Key]sourcerecord.Record
	trials  map[string]canary.Trials
	ledgers int
	pending int
}

func newSnapshot() *Snapshot {
	return &Snapshot{records: map[source.Key]sourcerecord.Record{}, trials: map[string]canary.Trials{}}
}

// Read takes a snapshot of the records of a source namespace, or of all if that is empty. It needs only the permission to
// list ledgers in KICK's own namespace.
func Read(ctx context.Context, reader client.Reader, kickNamespace, sourceNamespace string) (*Snapshot, error) {
	snapshot := newSnapshot()
	err := eachLedger(ctx, reader, kickNamespace, func(object *v1alpha1.KickLedger) {
		if sourceNamespace == "" || object.SourceNamespace == sourceNamespace {
			snapshot.add(object)
		}
	})
	if err != nil {
		return nil, fmt.Errorf("list the ledgers of namespace %s: %w", kickNamespace, err)
	}
	return snapshot, nil
}

func (s *Snapshot) add(object *v1alpha1.KickLedger) {
	s.ledgers++
	s.trials[object.SourceNamespace] = append(s.trials[object.SourceNamespace], object.Trials...)
	for i := range object.Records {
		name, record, readable := decode(&object.Records[i])
		if !readable {
			continue
		}
		if record.Pending {
			s.pending++
		}
		s.records[source.Key{Namespace: object.SourceNamespace, Source: name}] = withoutDigests(record)
	}
}

// currentDigest stands for the digest of the current content, and of a key that exists.
var currentDigest = []byte{1}

func withoutDigests(record sourcerecord.Record) sourcerecord.Record {
	record.Previous = record.Previous.Redacted(record.Fingerprint, currentDigest)
	record.Tried = nil
	record.Fingerprint = currentDigest
	for i, key := range record.Keys {
		if key.Digest != nil {
			record.Keys[i].Digest = currentDigest
		}
		record.Keys[i].Previous = key.Previous.Redacted(key.Digest, record.Keys[i].Digest)
	}
	return record
}

// Get returns the record of a source, nil if there is none.
func (s *Snapshot) Get(key source.Key) *sourcerecord.Record {
	record, known := s.records[key]
	if !known {
		return nil
	}
	return &record
}

// Export returns the record of a source for a user who may not read the ledger, nil if there is none.
func (s *Snapshot) Export(key source.Key) *v1alpha1.SourceRecord {
	record, known := s.records[key]
	if !known {
		return nil
	}
	record.KeyID = ""
	record.Certificates = nil
	return new(encode(key.Source, record))
}

// Import reads an exported record. It returns nil for a record that is absent or unreadable.
func Import(exported *v1alpha1.SourceRecord) *sourcerecord.Record {
	if exported == nil {
		return nil
	}
	if _, record, readable := decode(exported); readable {
		return &record
	}
	return nil
}

// Trials returns the trials of a namespace.
func (s *Snapshot) Trials(namespace string) canary.Trials { return s.trials[namespace] }

// Ledgers is the number of ledger objects.
func (s *Snapshot) Ledgers() int { return s.ledgers }

// Size is the number of sources on record.
func (s *Snapshot) Size() int { return len(s.records) }

// Pending is the number of sources whose last change may not have reached every consumer yet.
func (s *Snapshot) Pending() int { return s.pending }

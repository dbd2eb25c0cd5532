package inspect

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// records approximates the records that KICK holds of the sources of one workload.
type records struct {
	*Inspector
	request *v1alpha1.KickRequest
	answer  readStatesBySource
	// written is the metadata of the sources that exist and that the user may read.
	written map[sourceref.Source]*metav1.PartialObjectMetadata
	// fromRequest counts the change times that come from the request instead of the ledger.
	fromRequest int
	// writtenSinceRequest are the sources among those that were written later than the request shows.
	writtenSinceRequest []string
}

// changesOfAnyKey returns when the sources that KICK follows by key last changed, also in keys that the workload does not use.
func (r *records) changesOfAnyKey(namespace string, observed *assess.Observed) freshness.Changes {
	last := freshness.Changes{}
	for name := range observed.Keys {
		last[name] = r.answer[name].LastChange
		if r.ledger == nil {
			continue
		}
		if record := r.ledger.Get(source.Key{Namespace: namespace, Source: name}); record != nil {
			last[name] = record.ChangedAt
		}
	}
	return last
}

func (r *records) lastWrites() freshness.Changes {
	writes := freshness.Changes{}
	for name, metadata := range r.written {
		writes[name] = source.LastWrite(metadata)
	}
	return writes
}

// Get implements facts.Records. It uses the ledger, or else KICK's answer, or else the request.
func (r *records) Get(key source.Key) *sourcerecord.Record {
	if r.answer != nil {
		return r.answer.record(key.Source)
	}
	if r.ledger != nil {
		if record := r.ledger.Get(key); record != nil || !r.isPreview() {
			return record
		}
	} else if record := r.recordFromRequest(key); record != nil {
		r.fromRequest++
		return record
	}
	if r.isPreview() {
		return r.firstReadRecord(key)
	}
	return nil
}

// existed reports whether the ledger, or without it the request, shows that KICK has read a source.
func (r *records) existed(key source.Key) bool {
	if r.ledger != nil {
		return r.ledger.Get(key) != nil
	}
	return r.recordFromRequest(key) != nil
}

// recordFromRequest builds a record from the status of the request. The status has no versions, so the current version is assumed.
func (r *records) recordFromRequest(name source.Key) *sourcerecord.Record {
	if r.request == nil {
		return nil
	}
	latest := facts.ChangesIn(&r.request.Status)[name.Source]
	if latest.IsZero() {
		return nil
	}
	record := &sourcerecord.Record{ChangedAt: latest}
	if sourcerecord.IsFirstReadTime(latest) {
		record.FirstReadAt = latest
	}
	if metadata := r.written[name.Source]; metadata != nil {
		record.ResourceVersion = metadata.ResourceVersion
		if source.LastWrite(metadata).After(latest) && !slices.Contains(r.writtenSinceRequest, name.DisplayName()) {
			r.writtenSinceRequest = append(r.writtenSinceRequest, name.DisplayName())
		}
	}
	return record
}

// firstReadRecord returns the record that KICK would make of a new source, without the digests.
func (r *records) firstReadRecord(key source.Key) *sourcerecord.Record {
	metadata := r.written[key.Source]
	if metadata == nil {
		return nil
	}
	record, _ := sourcerecord.Observe(nil, sourcerecord.SourceState{
		ResourceVersion: metadata.ResourceVersion, LastWrite: source.LastWrite(metadata), CreatedAt: metadata.CreationTimestamp.Time,
		SyncedByCSI: sourcerecord.IsSyncedByCSI(metadata.Labels),
	}, r.cluster.Now())
	return &record
}

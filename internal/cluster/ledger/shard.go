package ledger

import (
	"cmp"
	"context"
	"maps"
	"weak"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// A shard takes further records while it is below these bounds: well below what etcd accepts (1.5 MiB), so that its records can grow by
// many keys.
const (
	maxRecords    = 1000
	softSizeLimit = 512 << 10
	// hardSizeLimit bounds the growth of a shard's records. Beyond it, a growing record moves to another shard.
	hardSizeLimit = 2 * softSizeLimit
)

// shard is one ledger object.
type shard struct {
	name            string
	resourceVersion string
	records         map[sourceref.Source]sourcerecord.Record
	// updates counts the changes of records that were applied in memory. storedUpdates counts how many of them are durable.
	updates, storedUpdates int
	// lastWrite lets a series of writes encode only what has changed. It is weak, so that a shard at rest costs no further memory. Only the
	// writer of the namespace uses it.
	lastWrite weak.Pointer[encodedRecords]
}

// shardContent is the planned state of a shard.
type shardContent struct {
	records map[sourceref.Source]sourcerecord.Record
	updates int
	// movedOut counts the records that move to other shards.
	movedOut int
}

func totalSize(records map[sourceref.Source]sourcerecord.Record) int {
	size := 0
	for source, record := range records {
		size += recordSize(source, record)
	}
	return size
}

// dirty reports whether an update exists only in memory.
func (s *shard) dirty() bool { return s.updates != s.storedUpdates }

// exists reports whether the shard has a record or an object.
func (s *shard) exists() bool { return len(s.records) > 0 || s.resourceVersion != "" }

// load takes over an object read from the API server. It skips unreadable records, so their sources get a new first read.
func (s *shard) load(ctx context.Context, object *v1alpha1.KickLedger) {
	s.resourceVersion = object.ResourceVersion
	s.records = make(map[sourceref.Source]sourcerecord.Record, len(object.Records))
	s.storedUpdates = s.updates
	unreadable := 0
	for i := range object.Records {
		source, record, readable := decode(&object.Records[i])
		if !readable {
			unreadable++
			continue
		}
		s.records[source] = record
	}
	if unreadable > 0 {
		log.FromContext(ctx).Error(nil, "cannot read some ledger records; KICK treats their sources as read for the first time",
			"ledger", object.Name, "records", unreadable)
	}
}

// snapshot copies the current content for a write.
func (s *shard) snapshot() *shardContent {
	return &shardContent{records: maps.Clone(s.records), updates: s.updates}
}

// applyWrite applies a successful write to memory. It keeps the in-memory updates that were made during the write.
func (s *shard) applyWrite(resourceVersion string, written *shardContent, changes map[sourceref.Source]change) {
	s.resourceVersion = resourceVersion
	s.storedUpdates = written.updates
	for source, change := range changes {
		if record, kept := written.records[source]; kept {
			s.records[source] = record
		} else if change.after == nil {
			delete(s.records, source)
		}
	}
}

// save writes a shard and returns its new version.
func (s *Store) save(
	ctx context.Context, namespace string, shard *shard, records map[sourceref.Source]sourcerecord.Record,
) (string, error) {
	encoded := cmp.Or(shard.lastWrite.Value(), &encodedRecords{})
	shard.lastWrite = weak.Make(encoded)
	list, err := encoded.update(records)
	if err != nil {
		return "", err
	}
	return s.write(ctx, &v1alpha1.KickLedger{
		Namespace:       s.namespace,
		Name:            shard.name,
		ResourceVersion: shard.resourceVersion,
		SourceNamespace: namespace,
		Records:         list,
	})
}

// write stores a ledger object and returns its new version. It creates a deleted ledger again. An empty ledger is deleted, unless
// another replica has written it since, and is never created.
func (s *Store) write(ctx context.Context, object *v1alpha1.KickLedger) (string, error) {
	empty := len(object.Records)+len(object.Trials) == 0
	if empty && object.ResourceVersion == "" {
		return "", nil
	}
	s.OnWrite()
	if empty {
		precondition := client.Preconditions{ResourceVersion: &object.ResourceVersion}
		return "", client.IgnoreNotFound(s.writer.Delete(ctx, object, precondition))
	}
	if object.ResourceVersion != "" {
		err := s.writer.Update(ctx, object)
		if !apierrors.IsNotFound(err) {
			return object.ResourceVersion, err
		}
		object.ResourceVersion = ""
		object.UID = ""
	}
	err := s.writer.Create(ctx, object)
	return object.ResourceVersion, err
}

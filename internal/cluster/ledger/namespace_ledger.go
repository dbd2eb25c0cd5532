package ledger

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// writeTimeout bounds one group of writes. If a write succeeds after the timeout, the next write detects it by a conflict.
const writeTimeout = 30 * time.Second

// namespaceLedger holds the records of one source namespace, spread over shards, and commits changes to them in groups.
type namespaceLedger struct {
	store     *Store
	namespace string

	mu     sync.Mutex
	shards []*shard
	// next collects the changes for the next write, nil if there are none.
	next    *batch
	writing bool
}

// errRecordChanged means that a change is based on an outdated record, because another replica has written the ledger since.
var errRecordChanged = errors.New("the record was replaced while KICK processed the change")

// change replaces the record before with the record after. For a new source before is nil, and for a removed source after is nil.
type change struct {
	before, after *sourcerecord.Record
}

// batch is a group of changes that becomes durable, or fails, together.
type batch struct {
	changes map[sourceref.Source]change
	// outdated marks the changes that were based on an outdated record.
	outdated map[sourceref.Source]bool
	done     chan struct{}
	err      error
}

func (b *namespaceLedger) get(source sourceref.Source) *sourcerecord.Record {
	b.mu.Lock()
	defer b.mu.Unlock()
	if shard := b.shardOf(source); shard != nil {
		record := shard.records[source]
		return &record
	}
	return nil
}

func (b *namespaceLedger) keys() []source.Key {
	b.mu.Lock()
	defer b.mu.Unlock()
	var keys []source.Key
	for _, shard := range b.shards {
		for name := range shard.records {
			keys = append(keys, source.Key{Namespace: b.namespace, Source: name})
		}
	}
	return keys
}

// updateInMemory changes a record in memory. It reports false if another replica has replaced the record.
func (b *namespaceLedger) updateInMemory(source sourceref.Source, before, record sourcerecord.Record) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	shard := b.shardOf(source)
	if shard == nil || !b.recordEquals(source, &before) {
		return false
	}
	if before.Pending != record.Pending || !before.LastWrite.Equal(record.LastWrite) {
		shard.updates++
	} else {
		shard.minorUpdates++
	}
	shard.records[source] = record
	return true
}

// recordEquals reports whether the record of a source still equals before. The caller holds the lock.
func (b *namespaceLedger) recordEquals(source sourceref.Source, before *sourcerecord.Record) bool {
	shard := b.shardOf(source)
	if shard == nil || before == nil {
		return shard == nil && before == nil
	}
	return reflect.DeepEqual(shard.records[source], *before)
}

// commit joins the next group and waits until it is written.
func (b *namespaceLedger) commit(ctx context.Context, changes map[sourceref.Source]change) error {
	b.mu.Lock()
	group := b.nextBatch()
	maps.Copy(group.changes, changes)
	b.mu.Unlock()
	if err := b.waitFor(ctx, group); err != nil {
		return err
	}
	for source := range changes {
		if group.outdated[source] {
			return fmt.Errorf("change the record of %s/%s: %w", b.namespace, source, errRecordChanged)
		}
	}
	return nil
}

// flush writes the dirty shards. For a successor it also writes the shards with any other note.
func (b *namespaceLedger) flush(ctx context.Context, all bool) error {
	b.mu.Lock()
	dirty := false
	for _, shard := range b.shards {
		if all && shard.minorUpdates != shard.storedMinorUpdates {
			shard.updates++
		}
		dirty = dirty || shard.dirty()
	}
	if !dirty {
		b.mu.Unlock()
		return nil
	}
	group := b.nextBatch()
	b.mu.Unlock()
	return b.waitFor(ctx, group)
}

// nextBatch returns the next group and starts the writer if needed. The caller holds the lock.
func (b *namespaceLedger) nextBatch() *batch {
	if b.next == nil {
		b.next = &batch{changes: map[sourceref.Source]change{}, outdated: map[sourceref.Source]bool{}, done: make(chan struct{})}
	}
	if !b.writing {
		b.writing = true
		go b.writeBatches()
	}
	return b.next
}

func (b *namespaceLedger) waitFor(ctx context.Context, group *batch) error {
	select {
	case <-group.done:
		return group.err
	case <-ctx.Done():
		return fmt.Errorf("wait for the ledger of namespace %s: %w", b.namespace, ctx.Err())
	}
}

// writeBatches writes groups until none is left. It uses no caller's context, because other callers may wait for the same write.
func (b *namespaceLedger) writeBatches() {
	for {
		b.mu.Lock()
		group := b.next
		b.next = nil
		if group == nil {
			b.writing = false
			b.mu.Unlock()
			return
		}
		b.mu.Unlock()
		ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
		group.err = b.write(ctx, group)
		cancel()
		close(group.done)
	}
}

// write stores the shards that a group touches, and all dirty shards.
func (b *namespaceLedger) write(ctx context.Context, group *batch) error {
	b.mu.Lock()
	pending := b.plan(group)
	b.mu.Unlock()
	// A moving record leaves its old shard first. A crash in between then costs only a new baseline. The other order would
	// leave two records, and the outdated one might win.
	for _, shard := range slices.SortedFunc(maps.Keys(pending), func(x, y *shard) int { return pending[y].movedOut - pending[x].movedOut }) {
		content := pending[shard]
		stored, err := b.store.save(ctx, b.namespace, shard, content.records)
		switch {
		case apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err):
			b.reload(ctx, shard)
		case err != nil:
			b.store.OnWriteError()
		}
		if err != nil {
			return fmt.Errorf("write the ledger %s: %w", shard.name, err)
		}
		b.mu.Lock()
		shard.applyWrite(stored, content, group.changes)
		b.removeDuplicates(shard, content, group.changes)
		b.mu.Unlock()
	}
	return nil
}

// plan distributes a group over the shards and returns their new content. It removes outdated changes from the group. The
// caller holds the lock.
func (b *namespaceLedger) plan(group *batch) map[*shard]*shardContent {
	planned := map[*shard]*shardContent{}
	contentOf := func(shard *shard) *shardContent {
		if planned[shard] == nil {
			planned[shard] = shard.snapshot()
		}
		return planned[shard]
	}
	for source, change := range group.changes {
		if !b.recordEquals(source, change.before) {
			group.outdated[source] = true
			delete(group.changes, source)
			continue
		}
		shard := b.shardOf(source)
		record := change.after
		switch {
		case record == nil && shard == nil:
		case record == nil:
			delete(contentOf(shard).records, source)
		default:
			if shard != nil && recordSize(source, *record) > recordSize(source, shard.records[source]) &&
				totalSize(contentOf(shard).records)+recordSize(source, *record) > hardSizeLimit {
				delete(contentOf(shard).records, source)
				contentOf(shard).movedOut++
				shard = nil
			}
			if shard == nil {
				shard = b.shardWithCapacity(planned)
			}
			contentOf(shard).records[source] = *record
		}
	}
	for _, shard := range b.shards {
		if shard.dirty() {
			contentOf(shard)
		}
	}
	return planned
}

// removeDuplicates removes the records that moved to holder from all other shards. The caller holds the lock.
func (b *namespaceLedger) removeDuplicates(target *shard, written *shardContent, changes map[sourceref.Source]change) {
	for source := range changes {
		if _, taken := written.records[source]; !taken {
			continue
		}
		for _, other := range b.shards {
			if other != target {
				delete(other.records, source)
			}
		}
	}
}

// shardOf is the shard that holds the record of a source, nil for none. The caller holds the lock.
func (b *namespaceLedger) shardOf(source sourceref.Source) *shard {
	for _, shard := range b.shards {
		if _, stored := shard.records[source]; stored {
			return shard
		}
	}
	return nil
}

// shardWithCapacity is the first shard with room for another record, a new one if all are full. The caller holds the lock.
func (b *namespaceLedger) shardWithCapacity(planned map[*shard]*shardContent) *shard {
	taken := map[string]bool{}
	for _, shard := range b.shards {
		taken[shard.name] = true
		records := shard.records
		if content := planned[shard]; content != nil {
			records = content.records
		}
		if len(records) < maxRecords && totalSize(records) < softSizeLimit {
			return shard
		}
	}
	name := b.namespace
	for n := 1; taken[name]; n++ {
		name = fmt.Sprintf("%s.%d", b.namespace, n)
	}
	shard := &shard{name: name, records: map[sourceref.Source]sourcerecord.Record{}}
	b.shards = append(b.shards, shard)
	return shard
}

// reload rereads a shard after another replica or a person wrote it. It has three kinds of sources observed again: pending
// sources, which the other writer may never deliver; sources whose record is gone; and sources whose record has another
// version, because a version that was only noted in memory is lost here.
func (b *namespaceLedger) reload(ctx context.Context, shard *shard) {
	object := &v1alpha1.KickLedger{}
	err := b.store.reader.Get(ctx, types.NamespacedName{Namespace: b.store.namespace, Name: shard.name}, object)
	if err != nil {
		return // The next write finds out.
	}
	b.mu.Lock()
	before := shard.records
	shard.load(ctx, object)
	var outdated []source.Key
	for name, record := range shard.records {
		if record.Pending || record.ResourceVersion != before[name].ResourceVersion {
			outdated = append(outdated, source.Key{Namespace: b.namespace, Source: name})
		}
	}
	for name := range before {
		if b.shardOf(name) == nil {
			outdated = append(outdated, source.Key{Namespace: b.namespace, Source: name})
		}
	}
	b.mu.Unlock()
	b.store.OnConflict(outdated...)
}

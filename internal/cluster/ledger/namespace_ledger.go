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

// writeTimeout bounds one batch of writes. If a write succeeds after the timeout, the next write detects it by a conflict.
const writeTimeout = 30 * time.Second

// namespaceLedger holds the records of one source namespace, spread over shards, and commits changes to them in batches.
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

// batch is a set of changes that becomes durable, or fails, together.
type batch struct {
	changes map[sourceref.Source]change
	// outdated marks the changes that were based on an outdated record.
	outdated map[sourceref.Source]bool
	done     chan struct{}
	err      error
}

func (l *namespaceLedger) get(source sourceref.Source) *sourcerecord.Record {
	l.mu.Lock()
	defer l.mu.Unlock()
	if shard := l.shardOf(source); shard != nil {
		record := shard.records[source]
		return &record
	}
	return nil
}

func (l *namespaceLedger) keys() []source.Key {
	l.mu.Lock()
	defer l.mu.Unlock()
	var keys []source.Key
	for _, shard := range l.shards {
		for name := range shard.records {
			keys = append(keys, source.Key{Namespace: l.namespace, Source: name})
		}
	}
	return keys
}

func (l *namespaceLedger) emptyShards() (names []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, shard := range l.shards {
		if len(shard.records) == 0 {
			names = append(names, shard.name)
		}
	}
	return names
}

// unused reports whether the ledger has no record, no object and no write under way.
func (l *namespaceLedger) unused() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.writing && !slices.ContainsFunc(l.shards, (*shard).exists)
}

// updateInMemory changes a record in memory. It reports false if another replica has replaced the record.
func (l *namespaceLedger) updateInMemory(source sourceref.Source, before, record sourcerecord.Record) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	shard := l.shardOf(source)
	if shard == nil || !l.recordEquals(source, &before) {
		return false
	}
	shard.updates++
	shard.records[source] = record
	return true
}

// recordEquals reports whether the record of a source still equals before. The caller holds the lock.
func (l *namespaceLedger) recordEquals(source sourceref.Source, before *sourcerecord.Record) bool {
	shard := l.shardOf(source)
	if shard == nil || before == nil {
		return shard == nil && before == nil
	}
	return reflect.DeepEqual(shard.records[source], *before)
}

// submit adds changes to the next batch, and returns that batch.
func (l *namespaceLedger) submit(changes map[sourceref.Source]change) *batch {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.nextBatch()
	maps.Copy(b.changes, changes)
	return b
}

// flush writes the dirty shards.
func (l *namespaceLedger) flush(ctx context.Context) error {
	l.mu.Lock()
	if !slices.ContainsFunc(l.shards, (*shard).dirty) {
		l.mu.Unlock()
		return nil
	}
	b := l.nextBatch()
	l.mu.Unlock()
	return l.waitFor(ctx, b)
}

// nextBatch returns the next batch and starts the writer if needed. The caller holds the lock.
func (l *namespaceLedger) nextBatch() *batch {
	if l.next == nil {
		l.next = &batch{changes: map[sourceref.Source]change{}, outdated: map[sourceref.Source]bool{}, done: make(chan struct{})}
	}
	if !l.writing {
		l.writing = true
		go l.writeBatches()
	}
	return l.next
}

func (l *namespaceLedger) waitFor(ctx context.Context, b *batch) error {
	select {
	case <-b.done:
		return b.err
	case <-ctx.Done():
		return fmt.Errorf("wait for the ledger of namespace %s: %w", l.namespace, ctx.Err())
	}
}

// writeBatches writes batches until none is left. It uses no caller's context, because other callers may wait for the same write.
func (l *namespaceLedger) writeBatches() {
	defer l.store.forgetIfUnused(l.namespace)
	for {
		l.mu.Lock()
		b := l.next
		l.next = nil
		if b == nil {
			l.writing = false
			l.mu.Unlock()
			return
		}
		l.mu.Unlock()
		ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
		b.err = l.write(ctx, b)
		cancel()
		close(b.done)
	}
}

// write stores the shards that a batch touches, and all dirty shards.
func (l *namespaceLedger) write(ctx context.Context, b *batch) error {
	l.mu.Lock()
	pending := l.plan(b)
	l.mu.Unlock()
	// A moving record leaves its old shard first. A crash in between then costs only a new first read. The other order would
	// leave two records, and the outdated one might win.
	movedOutFirst := func(x, y *shard) int { return pending[y].movedOut - pending[x].movedOut }
	for _, shard := range slices.SortedFunc(maps.Keys(pending), movedOutFirst) {
		content := pending[shard]
		stored, err := l.store.save(ctx, l.namespace, shard, content.records)
		switch {
		case apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err):
			l.reload(ctx, shard)
		case err != nil:
			l.store.OnWriteError()
		}
		if err != nil {
			return fmt.Errorf("write the ledger %s: %w", shard.name, err)
		}
		l.mu.Lock()
		shard.applyWrite(stored, content, b.changes)
		l.removeDuplicates(shard, content, b.changes)
		l.mu.Unlock()
	}
	return nil
}

// plan distributes a batch over the shards and returns their new content. It removes outdated changes from the batch. The
// caller holds the lock.
func (l *namespaceLedger) plan(b *batch) map[*shard]*shardContent {
	planned := map[*shard]*shardContent{}
	contentOf := func(shard *shard) *shardContent {
		if planned[shard] == nil {
			planned[shard] = shard.snapshot()
		}
		return planned[shard]
	}
	for source, change := range b.changes {
		if !l.recordEquals(source, change.before) {
			b.outdated[source] = true
			delete(b.changes, source)
			continue
		}
		shard := l.shardOf(source)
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
				shard = l.shardWithCapacity(planned)
			}
			contentOf(shard).records[source] = *record
		}
	}
	for _, shard := range l.shards {
		if shard.dirty() {
			contentOf(shard)
		}
	}
	return planned
}

// removeDuplicates removes the records that moved to target from all other shards. The caller holds the lock.
func (l *namespaceLedger) removeDuplicates(target *shard, written *shardContent, changes map[sourceref.Source]change) {
	for source := range changes {
		if _, taken := written.records[source]; !taken {
			continue
		}
		for _, other := range l.shards {
			if other != target {
				delete(other.records, source)
			}
		}
	}
}

// shardOf is the shard that holds the record of a source, nil for none. The caller holds the lock.
func (l *namespaceLedger) shardOf(source sourceref.Source) *shard {
	for _, shard := range l.shards {
		if _, stored := shard.records[source]; stored {
			return shard
		}
	}
	return nil
}

// shardWithCapacity is the first shard with capacity for another record, a new one if all are full. The caller holds the lock.
func (l *namespaceLedger) shardWithCapacity(planned map[*shard]*shardContent) *shard {
	taken := map[string]bool{}
	for _, shard := range l.shards {
		taken[shard.name] = true
		records := shard.records
		if content := planned[shard]; content != nil {
			records = content.records
		}
		if len(records) < maxRecords && totalSize(records) < softSizeLimit {
			return shard
		}
	}
	name := l.namespace
	for n := 1; taken[name]; n++ {
		name = fmt.Sprintf("%s.%d", l.namespace, n)
	}
	shard := &shard{name: name, records: map[sourceref.Source]sourcerecord.Record{}}
	l.shards = append(l.shards, shard)
	return shard
}

// reload rereads a shard after another replica or a person wrote it. It passes three kinds of sources to OnConflict: pending
// sources, which the other writer may never deliver; sources whose record is gone; and sources whose record has another
// version, because a version that was only updated in memory is lost here.
func (l *namespaceLedger) reload(ctx context.Context, shard *shard) {
	object := &v1alpha1.KickLedger{}
	err := l.store.reader.Get(ctx, types.NamespacedName{Namespace: l.store.namespace, Name: shard.name}, object)
	if err != nil {
		return // The next write finds out.
	}
	l.mu.Lock()
	before := shard.records
	shard.load(ctx, object)
	var outdated []source.Key
	for name, record := range shard.records {
		if record.Pending || record.ResourceVersion != before[name].ResourceVersion {
			outdated = append(outdated, source.Key{Namespace: l.namespace, Source: name})
		}
	}
	for name := range before {
		if l.shardOf(name) == nil {
			outdated = append(outdated, source.Key{Namespace: l.namespace, Source: name})
		}
	}
	l.mu.Unlock()
	l.store.OnConflict(outdated...)
}

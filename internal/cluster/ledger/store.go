// Package ledger stores the records of the sources durably. The leader loads it once and then owns it. Every write includes the
// resourceVersion that was read, so a former leader cannot overwrite the records of the next leader.
package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/keylock"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/fingerprint"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// pageSize bounds one response while the ledgers are loaded.
const pageSize = 50

// Store keeps the records of all namespaces. Load has to succeed before anything else is called. It is safe for
// concurrent use.
type Store struct {
	reader    client.Reader
	writer    client.Writer
	namespace string

	// OnWrite counts the writes of ledger objects.
	OnWrite func()
	// OnWriteError counts the writes that failed, other than by a conflict.
	OnWriteError func()
	// OnConflict receives the sources to observe again after another writer changed their records.
	OnConflict func(...source.Key)

	// keyLock serializes ReconcileKey. keyVersion is the last seen resourceVersion of the key's Secret.
	keyLock    sync.Mutex
	keyVersion string

	mu      sync.Mutex
	loaded  bool
	key     fingerprint.Key
	ledgers map[string]*namespaceLedger
	trials  map[string]storedTrials
	// trialLocks let one write of a namespace's trials run at a time.
	trialLocks keylock.Locks[string]
}

// NewStore returns a store that keeps its objects in the given namespace. The reader must not be a cache.
func NewStore(reader client.Reader, writer client.Writer, namespace string) *Store {
	return &Store{
		reader: reader, writer: writer, namespace: namespace, ledgers: map[string]*namespaceLedger{}, trials: map[string]storedTrials{},
		OnWrite: func() {}, OnWriteError: func() {}, OnConflict: func(...source.Key) {},
	}
}

// Load reads the key and all ledgers, once. It may be called again after an error.
func (s *Store) Load(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.loaded {
		return nil
	}
	key, err := s.loadKey(ctx)
	if err != nil {
		return err
	}
	ledgers := map[string]*namespaceLedger{}
	err = eachLedger(ctx, s.reader, s.namespace, func(object *v1alpha1.KickLedger) {
		name := object.SourceNamespace
		if object.Name == name+trialsSuffix {
			s.trials[name] = storedTrials{trials: object.Trials, version: object.ResourceVersion}
			return
		}
		if ledgers[name] == nil {
			ledgers[name] = &namespaceLedger{store: s, namespace: name}
		}
		shard := &shard{name: object.Name}
		shard.load(ctx, object)
		ledgers[name].shards = append(ledgers[name].shards, shard)
	})
	if err != nil {
		return fmt.Errorf("load the ledgers: %w", err)
	}
	s.key = key
	s.ledgers = ledgers
	s.loaded = true
	return nil
}

// eachLedger visits the ledgers of a namespace, holding one page in memory at a time.
func eachLedger(ctx context.Context, reader client.Reader, namespace string, visit func(*v1alpha1.KickLedger)) error {
	for next := ""; ; {
		var page v1alpha1.KickLedgerList
		if err := reader.List(ctx, &page, client.InNamespace(namespace), client.Limit(pageSize), client.Continue(next)); err != nil {
			return err
		}
		for i := range page.Items {
			visit(&page.Items[i])
		}
		next = page.Continue
		if next == "" {
			return nil
		}
	}
}

// Key is the key under which fingerprints are to be made.
func (s *Store) Key() fingerprint.Key {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.key
}

// Get returns the record of a source, nil if there is none. The record is durable, except for changes by UpdateInMemory.
func (s *Store) Get(key source.Key) *sourcerecord.Record {
	nsLedger := s.ledgerFor(key.Namespace)
	if nsLedger == nil {
		return nil
	}
	return nsLedger.get(key.Source)
}

// Put stores a record and waits until it is durable. Records of one namespace that arrive during a write share the next
// write. Put fails if the current record is not before (nil for none); the caller then has to observe the source again.
func (s *Store) Put(ctx context.Context, key source.Key, before *sourcerecord.Record, record sourcerecord.Record) error {
	return s.commit(ctx, key.Namespace, map[sourceref.Source]change{key.Source: {before: before, after: &record}})
}

// PutAll stores the first records of several sources of one namespace, and waits until they are durable. If a source already
// has a record, PutAll keeps that record and returns an error.
func (s *Store) PutAll(ctx context.Context, namespace string, records map[sourceref.Source]sourcerecord.Record) error {
	changes := make(map[sourceref.Source]change, len(records))
	for source, record := range records {
		changes[source] = change{after: &record}
	}
	return s.commit(ctx, namespace, changes)
}

// Delete removes the record and the trials of a source, and returns when that is durable.
func (s *Store) Delete(ctx context.Context, key source.Key) error {
	current := s.Get(key)
	if current == nil {
		return nil
	}
	err := s.UpdateTrials(ctx, key.Namespace, func(trials canary.Trials) canary.Trials {
		return trials.Where(func(trial v1alpha1.Trial) bool { return canary.SourceOf(trial) != key.Source })
	})
	if err != nil {
		return err
	}
	return s.commit(ctx, key.Namespace, map[sourceref.Source]change{key.Source: {before: current}})
}

// commit adds changes to the next write of a namespace, and waits for that write.
func (s *Store) commit(ctx context.Context, namespace string, changes map[sourceref.Source]change) error {
	s.mu.Lock()
	if s.ledgers[namespace] == nil {
		s.ledgers[namespace] = &namespaceLedger{store: s, namespace: namespace}
	}
	nsLedger := s.ledgers[namespace]
	b := nsLedger.submit(changes) // Under the lock, or forgetIfUnused could drop the ledger first.
	s.mu.Unlock()
	if err := nsLedger.waitFor(ctx, b); err != nil {
		return err
	}
	for source := range changes {
		if b.outdated[source] {
			return fmt.Errorf("change the record of %s/%s: %w", namespace, source, errRecordChanged)
		}
	}
	return nil
}

// UpdateInMemory changes a record in memory, and a later write makes it durable. Use it only for facts that may be lost, such as a
// seen version or a delivered change. If the current record is not before, the update is dropped and the source is observed again.
func (s *Store) UpdateInMemory(key source.Key, before, record sourcerecord.Record) {
	if nsLedger := s.ledgerFor(key.Namespace); nsLedger == nil || !nsLedger.updateInMemory(key.Source, before, record) {
		s.OnConflict(key)
	}
}

// Keys lists all sources on record.
func (s *Store) Keys() []source.Key {
	s.mu.Lock()
	defer s.mu.Unlock()
	var keys []source.Key
	for _, nsLedger := range s.ledgers {
		keys = append(keys, nsLedger.keys()...)
	}
	return keys
}

// KeysIn lists the sources on record in one namespace.
func (s *Store) KeysIn(namespace string) []source.Key {
	if nsLedger := s.ledgerFor(namespace); nsLedger != nil {
		return nsLedger.keys()
	}
	return nil
}

// Namespaces lists, in order, the namespaces that may have records or trials.
func (s *Store) Namespaces() []string {
	namespaces := s.TrialNamespaces()
	s.mu.Lock()
	defer s.mu.Unlock()
	namespaces = slices.AppendSeq(namespaces, maps.Keys(s.ledgers))
	slices.Sort(namespaces)
	return slices.Compact(namespaces)
}

// Size is the number of sources on record, zero before Load.
func (s *Store) Size() int { return len(s.Keys()) }

// Flush stores the in-memory updates.
func (s *Store) Flush(ctx context.Context) error {
	s.mu.Lock()
	// A fixed order lets a test replay a failing write.
	ledgers := slices.SortedFunc(maps.Values(s.ledgers), func(a, b *namespaceLedger) int { return cmp.Compare(a.namespace, b.namespace) })
	s.mu.Unlock()
	var errs []error // A failing ledger must not block the others.
	for _, nsLedger := range ledgers {
		if ctx.Err() != nil {
			break
		}
		errs = append(errs, nsLedger.flush(ctx))
	}
	return errors.Join(append(errs, ctx.Err())...)
}

// ledgerFor returns the ledger of a namespace, nil for none.
func (s *Store) ledgerFor(namespace string) *namespaceLedger {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ledgers[namespace]
}

// forgetIfUnused frees the memory of a namespace whose last record is gone.
func (s *Store) forgetIfUnused(namespace string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if nsLedger := s.ledgers[namespace]; nsLedger != nil && nsLedger.unused() {
		delete(s.ledgers, namespace)
	}
}

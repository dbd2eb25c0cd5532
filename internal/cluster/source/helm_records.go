package source

import (
	"context"
	"errors"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/keylock"
)

// recordTimeout bounds the read of a record, for which the other readers of that namespace wait.
const recordTimeout = 10 * time.Second

// maxUnpacking is how many namespaces may unpack a record at the same time. Further namespaces take turns, one record at a time.
const maxUnpacking = 2

// ReleaseRecords reads the records of Helm releases, each version once for all workloads. It keeps the parsed helm.Record and never the
// content.
type ReleaseRecords struct {
	Sources *Reader

	// reading is held during a read, so that each namespace has only one record at a time unpacked in memory.
	reading keylock.Locks[string]
	// unpacking bounds the memory for all namespaces together.
	unpacking chan struct{}

	mu     sync.Mutex
	cached map[Key]cachedRecord
}

type cachedRecord struct {
	record  *helm.Record
	version string
	// retryAt is set if the API server did not return the record.
	retryAt time.Time
}

// isCurrent reports whether the cached record is as new as the version that the cache of metadata shows.
func (c cachedRecord) isCurrent(version string, now time.Time) bool {
	if !c.retryAt.IsZero() {
		return c.version == version && now.Before(c.retryAt)
	}
	order, err := resourceversion.CompareResourceVersion(c.version, version)
	newer := err == nil && order > 0
	return c.version == version || newer
}

// Get returns the parsed record of a revision, which must not be modified. If the record cannot be read, its ReadError says why.
func (r *ReleaseRecords) Get(ctx context.Context, namespace string, revision helm.Revision, now time.Time) *helm.Record {
	key := Key{Namespace: namespace, Source: revision.Object}
	defer r.reading.Lock(namespace)()
	before, found := r.lookUp(ctx, key)
	if found && before.isCurrent(revision.Version, now) {
		return before.record
	}
	record, version, err := r.read(ctx, key)
	cached := cachedRecord{record: &record, version: version}
	if version == "" {
		cached.version = revision.Version
		cached.retryAt = now.Add(helm.RetryAfter)
	}
	if err != nil {
		record.ReadError = err.Error()
		record.ReadErrorSince = now
		if found && before.record.ReadError != "" {
			record.ReadErrorSince = before.record.ReadErrorSince
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.cached[key] = cached
	return cached.record
}

// lookUp returns the cached record. Before the cache grows, it drops the records that Helm has deleted.
func (r *ReleaseRecords) lookUp(ctx context.Context, key Key) (cachedRecord, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.cached == nil {
		r.cached = map[Key]cachedRecord{}
		r.unpacking = make(chan struct{}, maxUnpacking)
	}
	cached, found := r.cached[key]
	if !found {
		r.forgetDeleted(ctx)
	}
	return cached, found
}

// read returns an empty version if the API server does not return the record. Its errors are fixed texts.
func (r *ReleaseRecords) read(ctx context.Context, key Key) (record helm.Record, version string, err error) {
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	object := kinds[key.Kind].object()
	switch err := r.Sources.Live.Get(ctx, key.objectKey(), object); {
	case apierrors.IsForbidden(err):
		return record, "", errors.New("KICK has no permission to get it")
	case err != nil:
		return helm.Record{Unanswered: true}, "", errors.New("the API server did not return it")
	}
	r.unpacking <- struct{}{}
	defer func() { <-r.unpacking }()
	record, err = parseRelease(kinds[key.Kind].content(object).Data["release"], key.Namespace)
	return record, object.GetResourceVersion(), err
}

// forgetDeleted drops the cached records that Helm has deleted.
func (r *ReleaseRecords) forgetDeleted(ctx context.Context) {
	for key := range r.cached {
		if metadata, err := r.Sources.Metadata(ctx, key); err == nil && metadata == nil {
			delete(r.cached, key)
		}
	}
}

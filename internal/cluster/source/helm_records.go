package source

import (
	"context"
	"errors"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/kick-dev/kick/internal/core/helm"
)

// recordTimeout bounds the read of a record, for which all other readers of records wait.
const recordTimeout = 10 * time.Second

// ReleaseRecords reads the records of Helm releases, each version once for all workloads. It keeps the parsed helm.Record and never the
// content.
type ReleaseRecords struct {
	Sources *Reader

	// mu is held during a read, so that only one record at a time is unpacked in memory.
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
	r.mu.Lock()
	defer r.mu.Unlock()
	before, found := r.cached[key]
	if found && before.isCurrent(revision.Version, now) {
		return before.record
	}
	if !found {
		r.forgetDeleted(ctx)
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
	if r.cached == nil {
		r.cached = map[Key]cachedRecord{}
	}
	r.cached[key] = cached
	return cached.record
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
		return record, "", errors.New("the API server did not return it")
	}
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

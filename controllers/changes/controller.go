// Package changes turns writes to Secrets and ConfigMaps into dated changes. It records a change, marked as pending until every
// consumer has its request. A crash at any point repeats the delivery with the same date.
package changes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"
	"k8s.io/utils/keymutex"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/controllers/restarts"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/fingerprint"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/report"
)

// fanOut is how many requests one change creates at the same time.
const fanOut = 16

// recent is how long after a write somebody probably still waits for its restarts.
const recent = 2 * time.Minute

// Config is what the controller works with.
type Config struct {
	Scopes   *facts.Scopes
	Ledger   *ledger.Store
	Flusher  *ledger.Flusher
	Restarts *restarts.Controller
	Metrics  *report.Metrics
	// Now is the API server's time, and Local the clock that measures pauses.
	Now     func() time.Time
	Local   clock.Clock
	Workers int
}

// Controller observes sources and delivers their changes.
type Controller struct {
	Config
	queue.Waker[source.Key]

	restless *restless
	// baselining lets one worker at a time make the first records of a namespace.
	baselining keymutex.KeyMutex
	started    sync.Once
}

// New returns a controller that remembers nothing yet.
func New(config Config) *Controller {
	return &Controller{Config: config, restless: newRestless(config.Local), baselining: keymutex.NewHashed(baselineNamespaces)}
}

func (c *Controller) reconcile(ctx context.Context, key source.Key) (ctrl.Result, error) {
	if err := c.Ledger.Load(ctx); err != nil {
		return ctrl.Result{}, err
	}
	c.started.Do(func() { c.wakeRecorded(ctx) })
	metadata, err := c.Scopes.Sources.Metadata(ctx, key)
	switch {
	case err != nil:
		return ctrl.Result{}, err
	case c.Scopes.Sources.Hidden(key):
		return ctrl.Result{}, nil // Its record stays, and shows a change once KICK follows Secrets again.
	case key == c.keySecret():
		return ctrl.Result{}, c.keepKey(ctx, metadata)
	case metadata == nil:
		return ctrl.Result{}, c.forgetUnlessConsumed(ctx, key)
	}
	if again, settled := c.settled(key, metadata); settled {
		return ctrl.Result{RequeueAfter: again}, nil
	}
	consumers, err := c.Scopes.Consumers(ctx, key, metadata)
	if err != nil || len(consumers) == 0 {
		return ctrl.Result{}, err // A source without managed consumers is never read.
	}
	record, err := c.observe(ctx, key, metadata, consumers)
	if err != nil || record == nil || !record.Pending {
		return ctrl.Result{}, err
	}
	return ctrl.Result{}, c.deliver(ctx, key, metadata, record, consumers)
}

// wakeRecorded queues every source on record, since it may have been deleted while no replica led. Sources that were written meanwhile
// go first, and so do the changes that the last leader may have left unfinished.
func (c *Controller) wakeRecorded(ctx context.Context) {
	for _, key := range c.Scopes.Inside(c.Ledger.Keys()) {
		record, priority := c.Ledger.Get(key), queue.Background
		metadata, _ := c.Scopes.Sources.Metadata(ctx, key) // The reconcile of the source reports an error.
		switch {
		case record == nil, metadata == nil:
		case record.ResourceVersion != metadata.ResourceVersion:
			priority = queue.Normal
		case record.Pending:
			priority = c.priorityOf(record)
		case c.priorityOf(record) == queue.Normal && c.Now().Sub(record.ChangedAt) < recent:
			c.Restarts.WakeUnaware(ctx, key, record.ChangedAt)
		}
		c.WakeWith(priority, 0, key)
	}
}

// priorityOf tells a change from the first read of old content. A source may also be rotated just before its first read.
func (c *Controller) priorityOf(record *observation.Record) int {
	old := record.ChangedAt.Before(c.Restarts.Gatherer.Since.Truncate(time.Second)) || c.Now().Sub(record.ChangedAt) > recent
	if old && record.ChangedAt.Equal(record.FirstSight) {
		return queue.Background
	}
	return queue.Normal
}

// keySecret is the Secret that holds the key of the fingerprints.
func (c *Controller) keySecret() source.Key {
	return source.Key{Namespace: c.Scopes.Reserved, Source: deps.Source{Kind: v1alpha1.Secret, Name: ledger.KeySecret}}
}

// keepKey restores or adopts the key of the fingerprints. Under a new key every source is read again at once, because old
// fingerprints can no longer reveal a change.
func (c *Controller) keepKey(ctx context.Context, metadata *metav1.PartialObjectMetadata) error {
	version := ""
	if metadata != nil {
		version = metadata.ResourceVersion
	}
	switch fate, err := c.Ledger.KeepKey(ctx, version); {
	case err != nil:
		return err
	case fate == ledger.KeyRestored:
		ctrl.LoggerFrom(ctx).Info("the Secret with the fingerprint key was deleted; KICK has restored it")
	case fate == ledger.KeyReplaced:
		ctrl.LoggerFrom(ctx).Info("the fingerprint key was replaced; KICK fingerprints every Secret and ConfigMap again, without restarts")
		c.wakeRecorded(ctx)
	}
	return nil
}

// forgetUnlessConsumed keeps the record of a deleted source while any workload refers to it. The source may return, and so may a
// deleted policy.
func (c *Controller) forgetUnlessConsumed(ctx context.Context, key source.Key) error {
	consumed, err := c.Scopes.Workloads.Consumed(ctx, key.Namespace, key.Source)
	if err != nil || consumed {
		return err
	}
	// A pattern keeps no record, because it may match a new name with every release.
	if spelled, err := c.Scopes.Workloads.Spelled(ctx, key.Namespace, key.Source); err != nil || spelled {
		return err
	}
	listers, err := c.Scopes.Listers(ctx, key) // Only the policies know renamed annotations.
	if err != nil || slices.ContainsFunc(listers, func(lister facts.Consumer) bool {
		spelled, _ := lister.Scope.Listed()
		return slices.Contains(spelled, key.Source)
	}) {
		return err
	}
	return c.Ledger.Forget(ctx, key)
}

// settled reports whether a source has nothing to deliver and needs no read now; again is the pause before a postponed read. Each
// consumer queues its sources at the start, so this check must not list the consumers.
func (c *Controller) settled(key source.Key, metadata *metav1.PartialObjectMetadata) (again time.Duration, settled bool) {
	record := c.Ledger.Get(key)
	if !c.canCompare(record) || record.Pending {
		return 0, false
	}
	if record.ResourceVersion == metadata.ResourceVersion {
		return 0, true
	}
	again = c.restless.pause(key, metadata, record)
	return again, again > 0
}

// canCompare reports whether a record exists, is complete, and was made with the present key and encoding.
func (c *Controller) canCompare(record *observation.Record) bool {
	return record != nil && record.KeyID == c.Ledger.Key().ID && record.Encoding == fingerprint.Encoding && !record.CertificateUnread()
}

// observe brings the record of a source up to date. It returns nil if the source is gone.
func (c *Controller) observe(
	ctx context.Context, key source.Key, metadata *metav1.PartialObjectMetadata, consumers []facts.Consumer,
) (*observation.Record, error) {
	if c.Ledger.Get(key) == nil {
		if err := c.takeBaselines(ctx, key); err != nil {
			return nil, err
		}
	}
	record := c.Ledger.Get(key)
	if c.canCompare(record) && record.ResourceVersion == metadata.ResourceVersion {
		return record, nil
	}
	next, result, err := c.read(ctx, key, record)
	if next == nil {
		return nil, err
	}
	c.restless.note(key, result)
	contentIsNew := result != observation.NoChange && result != observation.MetaOnly
	if contentIsNew || record.CertificateUnread() {
		ctrl.LoggerFrom(ctx).Info("observed a source", "result", result, "changedAt", next.ChangedAt)
		return next, c.store(ctx, key, record, next, consumers)
	}
	c.Ledger.Note(key, *record, *next)
	if !next.LastWrite.Equal(record.LastWrite) {
		c.Flusher.Schedule() // Only the stored record tells the plugin that this write has kept the content.
	}
	if c.Now().Sub(next.ChangedAt) < 2*calm {
		c.Restarts.WakeConsumers(ctx, key) // A restart for the recent change may be waiting for this read.
	}
	return next, nil
}

// store puts a change on record. The pending mark only says that consumers may lack their requests, and clearing it costs a second
// write. Consumers that have requests need no mark, because every new leader compares each request with the ledger.
func (c *Controller) store(ctx context.Context, key source.Key, before, next *observation.Record, consumers []facts.Consumer) error {
	if !next.Pending || !c.Restarts.Requested(ctx, consumers) {
		return c.Ledger.Put(ctx, key, before, *next)
	}
	next.Pending = false
	if err := c.Ledger.Put(ctx, key, before, *next); err != nil {
		return err
	}
	c.Restarts.Wake(c.Restarts.ReserveForDegraded(consumers)...)
	c.Restarts.WakeConsumers(ctx, key)
	return nil
}

// read compares the content of a source with its record, nil for none. The next record is nil if the source is gone or unreadable.
func (c *Controller) read(
	ctx context.Context, key source.Key, record *observation.Record,
) (next *observation.Record, result observation.Result, err error) {
	recorded := ""
	if record != nil {
		recorded = record.ResourceVersion
	}
	c.Metrics.SourceReads.Inc()
	sight, found, err := c.Scopes.Sources.Sight(ctx, key, c.Ledger.Key(), recorded)
	if err != nil || !found {
		return nil, result, err
	}
	if record == nil {
		policies, err := c.Scopes.Policies(ctx, key.Namespace)
		if err != nil {
			return nil, result, err
		}
		sight.Managed = slices.ContainsFunc(policies, func(p policy.Policy) bool {
			return !p.OnlyRestrains && !p.CreatedAt.After(sight.CreatedAt)
		})
	}
	observed, result := observation.Observe(record, sight, c.Now())
	c.Metrics.Observed(result)
	return &observed, result, nil
}

// deliver gives every consumer its request. A failing consumer does not delay the others, but keeps the change pending.
func (c *Controller) deliver(
	ctx context.Context, key source.Key, metadata *metav1.PartialObjectMetadata, record *observation.Record, consumers []facts.Consumer,
) error {
	errs := make([]error, len(consumers))
	defer c.Restarts.Wake(c.Restarts.ReserveForDegraded(consumers)...)
	workqueue.ParallelizeUntil(ctx, min(fanOut, c.Workers), len(consumers), func(i int) {
		target := consumers[i].Workload
		reference := target.Reference(key.Source)
		if changedAt, _ := facts.ChangeFor(consumers[i].Scope, reference, metadata, record); changedAt.Equal(record.ChangedAt) {
			errs[i] = c.Restarts.Ensure(ctx, target, c.priorityOf(record))
		} else {
			c.Restarts.Wake(target.Key) // It reads other keys. An earlier change of those may still be undelivered.
		}
	})
	failures := slices.DeleteFunc(slices.Clone(errs), queue.LostRace) // A lost race must not hide a failure from the log.
	if err := cmp.Or(errors.Join(failures...), errors.Join(errs...), ctx.Err()); err != nil {
		return fmt.Errorf("deliver the change of %s: %w", key, err)
	}
	delivered := *record
	delivered.Pending = false
	c.Ledger.Note(key, *record, delivered)
	c.Flusher.Schedule()
	return nil
}

package changes

import (
	"context"
	"errors"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

type rule = queue.Rule[source.Key]

// Loop describes the controller and its watches.
func (c *Controller) Loop() queue.Loop[source.Key] {
	watches := slices.Concat(
		rule{Keys: c.sourcesForWorkload, UpdateFilter: workload.PolicyInputChanged}.On(workload.Objects()...),
		queue.ForPolicies(c.sourcesForPolicy).On(c.Resolver.PolicyObjects()...),
	)
	for _, kind := range source.Kinds() {
		watches = append(watches, c.watchSources(kind))
	}
	return queue.Loop[source.Key]{
		Name: "source", Workers: c.Workers, Reconciler: queue.RetryConflicts(c.unfinished.Track(c.reconcile)),
		Watches: append(watches, watchLedgers()), Enqueuer: &c.Enqueuer, Namespace: func(key source.Key) string { return key.Namespace },
		LogValues: func(key source.Key) []any { return []any{"source", key.String()} },
	}
}

// ledgerKind is the kind in the key of a KickLedger that was deleted, or is empty.
const ledgerKind v1alpha1.SourceKind = "KickLedger"

// watchLedgers queues a deleted ledger. Only the leader's memory has its records then, and the next leader would have to do without.
func watchLedgers() queue.Watch[source.Key] {
	onDelete := func(_ context.Context, e event.TypedDeleteEvent[client.Object], q queue.Queue[source.Key]) {
		q.Add(source.KeyOf(ledgerKind, e.Object))
	}
	return queue.Watch[source.Key]{Object: ledger.Metadata(), Handler: handler.TypedFuncs[client.Object, source.Key]{DeleteFunc: onDelete}}
}

// watchSources queues a written source if a workload consumes it; most sources have no consumer. At the start, the watch of
// workloads queues the consumed sources.
func (c *Controller) watchSources(kind v1alpha1.SourceKind) queue.Watch[source.Key] {
	ifConsumed := func(ctx context.Context, object client.Object) ([]source.Key, error) {
		key := source.KeyOf(kind, object)
		consumed, err := c.Resolver.Workloads.HasConsumers(ctx, key.Namespace, key.Source)
		if err == nil && !consumed && key != c.keySecret() {
			var consumers []facts.Consumer
			if consumers, err = c.Resolver.AnnotationConsumers(ctx, key); err == nil && len(consumers) == 0 {
				return nil, nil
			}
		}
		c.unfinished.Expect(key)
		return []source.Key{key}, err
	}
	handle := rule{Keys: ifConsumed, UpdateFilter: queue.ResourceVersionChanged}.Handler()
	created := handle.CreateFunc
	handle.CreateFunc = func(ctx context.Context, e event.TypedCreateEvent[client.Object], q queue.Queue[source.Key]) {
		if !e.IsInInitialList || source.KeyOf(kind, e.Object) == c.keySecret() {
			created(ctx, e, q)
		}
	}
	updated := handle.UpdateFunc
	handle.UpdateFunc = func(ctx context.Context, e event.TypedUpdateEvent[client.Object], q queue.Queue[source.Key]) {
		c.updates.record(source.KeyOf(kind, e.ObjectNew), e.ObjectOld, e.ObjectNew)
		updated(ctx, e, q)
	}
	handle.DeleteFunc = func(_ context.Context, e event.TypedDeleteEvent[client.Object], q queue.Queue[source.Key]) {
		key := source.KeyOf(kind, e.Object)
		if !e.DeleteStateUnknown { // After a broken watch, the deletion may be long ago.
			c.deletions.record(key, e.Object, c.Now())
		}
		q.Add(key) // Even a source without consumers may have a record to delete.
	}
	return queue.Watch[source.Key]{Object: source.Metadata(kind), Handler: handle}
}

func (c *Controller) sourcesForWorkload(ctx context.Context, object client.Object) ([]source.Key, error) {
	cached, _ := workload.Of(object)
	w, err := c.Resolver.Workloads.WithFlaggerTarget(ctx, cached)
	if err != nil {
		return nil, err
	}
	primary, err := c.Resolver.Workloads.FlaggerPrimary(ctx, w.Key)
	if primary == nil {
		keys, lookupErr := c.sourcesOf(ctx, w)
		return keys, errors.Join(err, lookupErr)
	}
	return c.sourcesOf(ctx, w, primary)
}

func (c *Controller) sourcesForPolicy(ctx context.Context, object client.Object) ([]source.Key, error) {
	workloads, err := c.Resolver.Workloads.InNamespace(ctx, facts.AffectedNamespace(object))
	keys, lookupErr := c.sourcesOf(ctx, workloads...)
	return keys, errors.Join(err, lookupErr)
}

func (c *Controller) sourcesOf(ctx context.Context, workloads ...*workload.Workload) (keys []source.Key, err error) {
	policiesIn := map[string][]policy.Policy{}
	for _, w := range workloads {
		namespace := w.Key.Namespace
		if _, known := policiesIn[namespace]; !known {
			// Without its policies, a workload still has the sources of its template.
			policies, lookupErr := c.Resolver.Policies(ctx, namespace)
			err = errors.Join(err, lookupErr)
			policiesIn[namespace] = policies
		}
		references, lookupErr := c.Resolver.References(ctx, w, policy.EffectiveFor(policiesIn[namespace], w.ForPolicy()))
		if lookupErr != nil {
			return keys, lookupErr
		}
		for _, reference := range references {
			keys = append(keys, source.Key{Namespace: namespace, Source: reference.Source})
		}
	}
	return keys, err
}

// OnLedgerConflict queues sources that another replica has recorded, and their consumers. That replica may have died after it marked a
// change as delivered and before it restarted anything.
func (c *Controller) OnLedgerConflict(keys ...source.Key) {
	c.Enqueue(keys...)
	for _, key := range keys {
		c.Restarts.EnqueueConsumers(context.Background(), key)
	}
}

package changes

import (
	"context"
	"errors"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

type rule = queue.Rule[source.Key]

// Loop describes the controller and its watches.
func (c *Controller) Loop() queue.Loop[source.Key] {
	watches := slices.Concat(
		rule{Keys: c.consumedBy, Matters: workload.Redescribed}.On(workload.Objects()...),
		queue.ForPolicies(c.consumedInReachOf).On(c.Scopes.PolicyObjects()...),
	)
	for _, kind := range source.Kinds() {
		watches = append(watches, c.watchSources(kind))
	}
	return queue.Loop[source.Key]{
		Name: "source", Workers: c.Workers, Reconciler: queue.RetryRaces(c.reconcile), Watches: watches, Waker: &c.Waker,
		LogValues: func(key source.Key) []any { return []any{"source", key.String()} },
	}
}

// watchSources queues a written source if a workload consumes it; most sources have no consumer. At the start, the watch of
// workloads queues the consumed sources.
func (c *Controller) watchSources(kind v1alpha1.SourceKind) queue.Watch[source.Key] {
	ifConsumed := func(ctx context.Context, object client.Object) ([]source.Key, error) {
		key := source.KeyOf(kind, object)
		consumed, err := c.Scopes.Workloads.Consumed(ctx, key.Namespace, key.Source)
		if err == nil && !consumed && key != c.keySecret() {
			var listers []facts.Consumer
			if listers, err = c.Scopes.Listers(ctx, key); err == nil && len(listers) == 0 {
				return nil, nil
			}
		}
		return []source.Key{key}, err
	}
	handle := rule{Keys: ifConsumed, Matters: queue.Written}.Handler()
	created := handle.CreateFunc
	handle.CreateFunc = func(ctx context.Context, e event.TypedCreateEvent[client.Object], q queue.Queue[source.Key]) {
		if !e.IsInInitialList || source.KeyOf(kind, e.Object) == c.keySecret() {
			created(ctx, e, q)
		}
	}
	handle.DeleteFunc = func(_ context.Context, e event.TypedDeleteEvent[client.Object], q queue.Queue[source.Key]) {
		q.Add(source.KeyOf(kind, e.Object)) // Even a source without consumers may have a record to forget.
	}
	return queue.Watch[source.Key]{Object: source.Metadata(kind), Handler: handle}
}

func (c *Controller) consumedBy(ctx context.Context, object client.Object) ([]source.Key, error) {
	shown, _ := workload.Of(object)
	w, err := c.Scopes.Workloads.Joined(ctx, shown)
	if err != nil {
		return nil, err
	}
	primary, err := c.Scopes.Workloads.Primary(ctx, w.Key)
	if primary == nil {
		keys, failure := c.sourcesOf(ctx, w)
		return keys, errors.Join(err, failure)
	}
	return c.sourcesOf(ctx, w, primary)
}

func (c *Controller) consumedInReachOf(ctx context.Context, object client.Object) ([]source.Key, error) {
	workloads, err := c.Scopes.Workloads.InNamespace(ctx, facts.Reach(object))
	keys, failure := c.sourcesOf(ctx, workloads...)
	return keys, errors.Join(err, failure)
}

func (c *Controller) sourcesOf(ctx context.Context, workloads ...*workload.Workload) (keys []source.Key, err error) {
	for _, w := range workloads {
		scope, failure := c.Scopes.Of(ctx, w) // Without its policies, the workload still has the sources of its template.
		err = errors.Join(err, failure)
		references, failure := c.Scopes.References(ctx, w, scope)
		if failure != nil {
			return keys, failure
		}
		for _, reference := range references {
			keys = append(keys, source.Key{Namespace: w.Key.Namespace, Source: reference.Source})
		}
	}
	return keys, err
}

// Overtaken queues sources that another replica has recorded, and their consumers. That replica may have died after it marked a
// change as delivered and before it restarted anything.
func (c *Controller) Overtaken(keys ...source.Key) {
	c.Wake(keys...)
	for _, key := range keys {
		c.Restarts.WakeConsumers(context.Background(), key)
	}
}

// Package queue decides when a controller reconciles a key, and when it retries. It knows none of the controllers.
package queue

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	ctrlsource "sigs.k8s.io/controller-runtime/pkg/source"
)

// Queue holds the keys of one controller. It hands a key to one worker at a time.
type Queue[K comparable] = workqueue.TypedRateLimitingInterface[K]

// Loop describes a controller. A manager runs the loop in a cluster; the randomized tests in test/histories run it on their own queue.
type Loop[K comparable] struct {
	// Name labels the controller in logs and metrics.
	Name    string
	Workers int
	// Namespace returns the namespace of a key. The namespaces share the workers.
	Namespace func(K) string
	// Pods returns how many Pods the reconcile of a key holds. It is nil for a controller that holds none.
	Pods func(K) int
	// LogValues names a key in each log line.
	LogValues  func(K) []any
	Reconciler reconcile.TypedReconciler[K]
	Watches    []Watch[K]
	// Enqueuer is nil for a controller that is triggered only by its watches.
	Enqueuer *Enqueuer[K]

	feeds []ctrlsource.TypedSource[K]
}

// postponeFor is how long a key waits before its namespace is checked again.
const postponeFor = 5 * time.Second

// OnlyWhere returns a loop that postpones the keys of a namespace until that namespace is ready.
func (l Loop[K]) OnlyWhere(ready func(ctx context.Context, namespace string) (bool, error)) Loop[K] {
	next := l.Reconciler
	l.Reconciler = reconcile.TypedFunc[K](func(ctx context.Context, key K) (ctrl.Result, error) {
		switch isReady, err := ready(ctx, l.Namespace(key)); {
		case err != nil:
			return ctrl.Result{}, err
		case !isReady:
			return ctrl.Result{RequeueAfter: postponeFor}, nil
		default:
			return next.Reconcile(ctx, key)
		}
	})
	return l
}

// AddTo makes the manager run the controller while the manager is the leader.
func (l Loop[K]) AddTo(mgr ctrl.Manager) error {
	log := mgr.GetLogger().WithValues("controller", l.Name)
	b := builder.TypedControllerManagedBy[K](mgr).Named(l.Name).WithOptions(controller.TypedOptions[K]{
		MaxConcurrentReconciles: l.Workers,
		RateLimiter:             RateLimiter[K](),
		NewQueue:                l.newQueue,
		LogConstructor: func(key *K) logr.Logger {
			if key == nil {
				return log
			}
			return log.WithValues(l.LogValues(*key)...)
		},
	})
	if l.Enqueuer != nil {
		b = b.WatchesRawSource(ctrlsource.TypedFunc[K](l.Enqueuer.Start))
	}
	for _, watch := range l.Watches {
		b = b.WatchesRawSource(ctrlsource.TypedKind(mgr.GetCache(), watch.Object, watch.Handler))
	}
	for _, feed := range l.feeds {
		b = b.WatchesRawSource(feed)
	}
	if err := b.Complete(l.Reconciler); err != nil {
		return fmt.Errorf("add the %s controller: %w", l.Name, err)
	}
	return nil
}

func (l Loop[K]) newQueue(name string, retries workqueue.TypedRateLimiter[K]) Queue[K] {
	keys := priorityqueue.New(name, func(o *priorityqueue.Opts[K]) { o.RateLimiter = retries })
	keys = &Shared[K]{PriorityQueue: keys, Workers: l.Workers, Namespace: l.Namespace}
	if l.Pods != nil {
		keys = &PodBound[K]{PriorityQueue: keys, Workers: l.Workers, Pods: l.Pods}
	}
	return &Prioritized[K]{PriorityQueue: keys}
}

// Enqueuer queues keys without a watch event.
type Enqueuer[K comparable] struct{ queue atomic.Value }

// Start connects the Enqueuer to the queue of its controller.
func (e *Enqueuer[K]) Start(_ context.Context, queue Queue[K]) error {
	e.queue.Store(queue)
	return nil
}

// Enqueue queues the keys. It does nothing before Start, because a controller begins by reconciling every key.
func (e *Enqueuer[K]) Enqueue(keys ...K) { e.EnqueueWith(Normal, 0, keys...) }

// EnqueueWith is Enqueue with a priority and a delay.
func (e *Enqueuer[K]) EnqueueWith(priority int, delay time.Duration, keys ...K) {
	if queue, started := e.queue.Load().(Queue[K]); started {
		add(queue, priorityqueue.AddOpts{Priority: &priority, After: delay}, keys)
	}
}

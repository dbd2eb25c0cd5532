package runner

import (
	"fmt"
	"runtime/debug"
	"time"

	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/test/histories/simulator"
	"github.com/kick-dev/kick/test/internal/must"
)

// loop runs one controller and is its work queue. Handlers and other sources of work only add keys.
type loop[K comparable] struct {
	workqueue.TypedRateLimitingInterface[K]
	queue.Loop[K]
	m       *Manager
	retries workqueue.TypedRateLimiter[K]
	// done runs after each reconcile.
	done func()
}

// startLoop connects a controller and delivers the initial list of each watch.
func startLoop[K comparable](m *Manager, controller queue.Loop[K]) *loop[K] {
	l := &loop[K]{Loop: controller, m: m, retries: queue.RateLimiter[K](), done: func() {}}
	for _, watch := range l.Watches {
		for _, object := range m.cache.All(simulator.KindOf(watch.Object)) {
			watch.Handler.Create(QuietContext, event.CreateEvent{Object: object, IsInInitialList: true}, l)
		}
	}
	for _, object := range m.cache.All(argoRolloutKind) {
		l.handle(argoRolloutKind, nil, object)
	}
	return must.Value(l, l.Enqueuer.Start(QuietContext, l))
}

const argoRolloutKind = string(v1alpha1.ArgoRollout)

// handle passes on an event. As in queue.Feed, Rollouts go to the handlers of Deployments, and their changes count as creations.
func (l *loop[K]) handle(kind string, before, after client.Object) {
	if kind == argoRolloutKind {
		kind = string(v1alpha1.Deployment)
		if after != nil {
			before = nil
		}
	}
	for _, watch := range l.Watches {
		switch {
		case simulator.KindOf(watch.Object) != kind:
		case before == nil:
			watch.Handler.Create(QuietContext, event.CreateEvent{Object: after}, l)
		case after == nil:
			watch.Handler.Delete(QuietContext, event.DeleteEvent{Object: before}, l)
		default:
			watch.Handler.Update(QuietContext, event.UpdateEvent{ObjectOld: before, ObjectNew: after}, l)
		}
	}
}

func (l *loop[K]) Add(key K) { l.AddAfter(key, 0) }

// Len is zero, since the simulator has too few sources for a backlog.
func (l *loop[K]) Len() int { return 0 }

func (l *loop[K]) AddAfter(key K, d time.Duration) {
	l.m.queueAfter(d, fmt.Sprint(key), func() { l.reconcile(key) })
}

func (l *loop[K]) reconcile(key K) {
	defer l.done()
	defer func() {
		if cause := recover(); cause != nil { // A panic on this goroutine would end the run without its seed and log.
			l.m.c.Fail("%s panics over %v: %v\n%s", l.m, key, cause, debug.Stack())
		}
	}()
	result, err := l.Reconciler.Reconcile(QuietContext, key)
	if err != nil {
		l.m.c.Logf("%s: %v", l.m, err)
		l.AddAfter(key, l.retries.When(key))
		return
	}
	l.retries.Forget(key)
	if result.RequeueAfter > 0 {
		l.AddAfter(key, result.RequeueAfter)
	}
}

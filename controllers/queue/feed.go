package queue

import (
	"context"
	"reflect"
	"sync"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	ctrlsource "sigs.k8s.io/controller-runtime/pkg/source"
)

// Feed delivers events to controllers for a kind that is not in the manager's cache.
type Feed struct {
	// Replay is called when a controller has subscribed. It has to publish all existing objects.
	Replay func(context.Context)

	mu        sync.Mutex
	listeners []func(ctx context.Context, object client.Object, deleted bool)
}

// Publish notifies the subscribers of an object that was created, updated or deleted.
func (f *Feed) Publish(ctx context.Context, object client.Object, deleted bool) {
	f.mu.Lock()
	listeners := f.listeners
	f.mu.Unlock()
	for _, listen := range listeners {
		listen(ctx, object, deleted)
	}
}

// Subscribe makes a controller handle the objects of a feed like the objects of a kind that it watches. Every update counts as a creation,
// because the change may be in another object.
func (l *Loop[K]) Subscribe(feed *Feed, kind client.Object) {
	for _, watch := range l.Watches {
		if reflect.TypeOf(watch.Object) != reflect.TypeOf(kind) {
			continue
		}
		l.feeds = append(l.feeds, ctrlsource.TypedFunc[K](func(ctx context.Context, q Queue[K]) error {
			feed.subscribe(ctx, func(ctx context.Context, object client.Object, deleted bool) {
				if deleted {
					watch.Handler.Delete(ctx, event.DeleteEvent{Object: object}, q)
				} else {
					watch.Handler.Create(ctx, event.CreateEvent{Object: object}, q)
				}
			})
			return nil
		}))
	}
}

func (f *Feed) subscribe(ctx context.Context, listener func(context.Context, client.Object, bool)) {
	f.mu.Lock()
	f.listeners = append(f.listeners, listener)
	f.mu.Unlock()
	f.Replay(ctx)
}

package source

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	toolscache "k8s.io/client-go/tools/cache"
)

// A watch shows every version of a source, and a list only the last. An informer calls both an update, so the cache marks the versions
// that a watch has shown as one. The mark is in the field selfLink, which the API server never stores.
const watchedUpdate = "watched update"

// MarkWatchedUpdate notes that a watch has shown this version of a source as an update.
func MarkWatchedUpdate(metadata metav1.Object) { metadata.SetSelfLink(watchedUpdate) }

// IsWatchedUpdate reports whether no version lies between a cached source and the version that it has replaced in the cache.
func IsWatchedUpdate(cached metav1.Object) bool { return cached.GetSelfLink() == watchedUpdate }

// markingUpdates applies MarkWatchedUpdate to the events of each watch.
func markingUpdates(lists toolscache.ListerWatcherWithContext) toolscache.ListerWatcher {
	mark := func(event watch.Event) (watch.Event, bool) {
		if event.Type == watch.Modified {
			MarkWatchedUpdate(event.Object.(metav1.Object))
		}
		return event, true
	}
	return &toolscache.ListWatch{
		ListWithContextFunc: lists.ListWithContext,
		WatchFuncWithContext: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
			events, err := lists.WatchWithContext(ctx, options)
			if err != nil {
				return nil, err
			}
			return watch.Filter(events, mark), nil
		},
	}
}

package dynamiccache

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"
)

// initialBackoff is the pause after a failed list or watch. It doubles up to discoveryPeriod.
const initialBackoff = time.Second

// namespaceReflector lists and watches one namespace, or all.
type namespaceReflector struct {
	watch     *Watch
	namespace string
	client    dynamic.ResourceInterface

	// The lock of the watch guards these fields. A refusal lasts until both a list and a watch have worked after it.
	forbiddenErr    error
	listed, watched bool
}

// run fills the cache until the context ends. After a failure other than a refusal the cache stays in use.
func (f *namespaceReflector) run(ctx context.Context) {
	name := f.watch.kind.Resource.GroupResource().String()
	source := cache.ToListWatcherWithWatchListSemantics(
		&cache.ListWatch{ListWithContextFunc: f.list, WatchFuncWithContext: f.startWatch}, f.watch.watcher.dynamic)
	reflector := cache.NewReflectorWithOptions(source, &unstructured.Unstructured{}, &store{ctx, f}, cache.ReflectorOptions{Name: name})
	for delay := initialBackoff; ; delay = min(2*delay, discoveryPeriod) {
		start := time.Now()
		err := reflector.ListAndWatchWithContext(ctx)
		switch {
		case err == nil, ctx.Err() != nil, apierrors.IsForbidden(err):
		case apierrors.IsNotFound(err):
			f.watch.update(ctx, func() { f.watch.discoveryRequested = true })
			f.watch.watcher.TriggerDiscovery()
		default:
			ctrl.LoggerFrom(ctx).Error(err, "cannot list or watch a resource; will retry", "resource", name)
		}
		if time.Since(start) > discoveryPeriod {
			delay = initialBackoff
		}
		if !wait(ctx, delay, nil) {
			return
		}
	}
}

func (f *namespaceReflector) withSelectors(options metav1.ListOptions) metav1.ListOptions {
	options.LabelSelector = f.watch.kind.LabelSelector
	options.FieldSelector = f.watch.kind.FieldSelector
	return options
}

// list tries a watch first after a refusal. With the right to list alone, every retry would otherwise read all objects.
func (f *namespaceReflector) list(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
	f.watch.mu.Lock()
	forbidden := f.forbiddenErr != nil
	f.watch.mu.Unlock()
	if forbidden {
		probe, err := f.client.Watch(ctx, f.withSelectors(metav1.ListOptions{}))
		if err != nil {
			return nil, err
		}
		probe.Stop()
	}
	list, err := f.client.List(ctx, f.withSelectors(options))
	return list, f.recordError(ctx, err)
}

func (f *namespaceReflector) startWatch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
	events, err := f.client.Watch(ctx, f.withSelectors(options))
	if err == nil {
		f.recordSuccess(ctx, &f.watched)
	}
	return events, f.recordError(ctx, err)
}

// recordError notes a refusal, and returns the error.
func (f *namespaceReflector) recordError(ctx context.Context, err error) error {
	if apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err) {
		f.watch.update(ctx, func() {
			f.forbiddenErr = err
			f.listed = false
			f.watched = false
		})
	}
	return err
}

// recordSuccess notes that a list or a watch has worked.
func (f *namespaceReflector) recordSuccess(ctx context.Context, step *bool) {
	f.watch.update(ctx, func() {
		*step = true
		if f.listed && f.watched {
			f.forbiddenErr = nil
		}
	})
}

// store adapts the cache to a reflector. An informer would not say when it has listed again after a refusal.
type store struct {
	// ctx is that of the feed. A reflector passes none to its store.
	ctx context.Context
	*namespaceReflector
}

var _ cache.TransformingStore = (*store)(nil)

// Add implements cache.ReflectorStore.
func (s *store) Add(object any) error { return s.Update(object) }

// Update implements cache.ReflectorStore.
func (s *store) Update(object any) error {
	s.watch.put(s.ctx, s.watch.toEntry(object))
	return nil
}

// Delete implements cache.ReflectorStore.
func (s *store) Delete(object any) error {
	s.watch.put(s.ctx, &entry{ObjectName: s.watch.toEntry(object).ObjectName})
	return nil
}

// Replace implements cache.ReflectorStore.
func (s *store) Replace(objects []any, _ string) error {
	s.watch.replace(s.ctx, s.namespace, objects)
	s.recordSuccess(s.ctx, &s.listed)
	return nil
}

// Resync implements cache.ReflectorStore.
func (*store) Resync() error { return nil }

// Transformer implements cache.TransformingStore. It reduces the objects of a streamed list as they arrive.
func (s *store) Transformer() cache.TransformFunc {
	return func(object any) (any, error) { return s.watch.toEntry(object), nil }
}

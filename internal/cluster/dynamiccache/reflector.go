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

// initialBackoff is the delay after a failed list or watch. It doubles up to discoveryPeriod.
const initialBackoff = time.Second

// namespaceReflector lists and watches one namespace, or all.
type namespaceReflector struct {
	watch     *Watch
	namespace string
	client    dynamic.ResourceInterface

	// The lock of the watch guards these fields. forbiddenErr stays set until both a list and a watch have worked after it.
	forbiddenErr    error
	listed, watched bool
}

func (r *namespaceReflector) forbidden() bool { return r.forbiddenErr != nil }

// run fills the cache until the context ends. After a failure other than Forbidden or Unauthorized the cache stays in use.
func (r *namespaceReflector) run(ctx context.Context) {
	name := r.watch.kind.Resource.GroupResource().String()
	source := cache.ToListWatcherWithWatchListSemantics(
		&cache.ListWatch{ListWithContextFunc: r.list, WatchFuncWithContext: r.startWatch}, r.watch.watcher.dynamic)
	reflector := cache.NewReflectorWithOptions(source, &unstructured.Unstructured{}, &store{ctx, r}, cache.ReflectorOptions{Name: name})
	for delay := initialBackoff; ; delay = min(2*delay, discoveryPeriod) {
		start := time.Now()
		err := reflector.ListAndWatchWithContext(ctx)
		switch {
		case err == nil, ctx.Err() != nil, apierrors.IsForbidden(err):
		case apierrors.IsNotFound(err):
			r.watch.update(ctx, func() { r.watch.discoveryRequested = true })
			r.watch.watcher.TriggerDiscovery()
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

func (r *namespaceReflector) withSelectors(options metav1.ListOptions) metav1.ListOptions {
	options.LabelSelector = r.watch.kind.LabelSelector
	options.FieldSelector = r.watch.kind.FieldSelector
	return options
}

// list tries a watch first after a Forbidden error. With the permission to list but not to watch, every retry would otherwise read all
// objects.
func (r *namespaceReflector) list(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
	r.watch.mu.Lock()
	forbidden := r.forbidden()
	r.watch.mu.Unlock()
	if forbidden {
		probe, err := r.client.Watch(ctx, r.withSelectors(metav1.ListOptions{}))
		if err != nil {
			return nil, err
		}
		probe.Stop()
	}
	list, err := r.client.List(ctx, r.withSelectors(options))
	return list, r.recordError(ctx, err)
}

func (r *namespaceReflector) startWatch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
	events, err := r.client.Watch(ctx, r.withSelectors(options))
	if err == nil {
		r.recordSuccess(ctx, &r.watched)
	}
	return events, r.recordError(ctx, err)
}

// recordError records a Forbidden or Unauthorized error, and returns the error.
func (r *namespaceReflector) recordError(ctx context.Context, err error) error {
	if apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err) {
		r.watch.update(ctx, func() {
			r.forbiddenErr = err
			r.listed = false
			r.watched = false
		})
	}
	return err
}

// recordSuccess records that a list or a watch has worked.
func (r *namespaceReflector) recordSuccess(ctx context.Context, step *bool) {
	r.watch.update(ctx, func() {
		*step = true
		if r.listed && r.watched {
			r.forbiddenErr = nil
		}
	})
}

// store adapts the cache to a reflector. An informer would not say when it has listed again after a Forbidden error.
type store struct {
	// ctx is the context of the namespaceReflector. A client-go reflector passes no context to its store.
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

// Transformer implements cache.TransformingStore. It transforms the objects of a streamed list as they arrive.
func (s *store) Transformer() cache.TransformFunc {
	return func(object any) (any, error) { return s.watch.toEntry(object), nil }
}

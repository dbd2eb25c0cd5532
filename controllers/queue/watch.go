package queue

import (
	"context"
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
)

// Watch passes the events of one kind of object to a handler.
type Watch[K comparable] struct {
	Object  client.Object
	Handler handler.TypedEventHandler[client.Object, K]
}

// Rule queues keys when an object is created or deleted, and for the updates that UpdateFilter selects.
type Rule[K comparable] struct {
	// Keys returns the keys that an object affects. Keys that are returned with an error are queued too.
	Keys func(context.Context, client.Object) ([]K, error)
	// UpdateFilter selects the updates.
	UpdateFilter func(before, after client.Object) bool
	// SkipInitial ignores the objects of the initial list, for keys that another watch queues at the start. A cluster has many such
	// objects, and the memory of a queue does not shrink.
	SkipInitial bool
	// CreatePriority, if set, returns the priority for the keys of a new object. By default, the initial list gets Background.
	CreatePriority func(object client.Object, initial bool) int
	// CreateDelay, if set, returns the delay for those keys. A Feed shows each update as a creation.
	CreateDelay func(client.Object) time.Duration
	// UpdateOptions, if set, returns the priority and the delay for the keys of an update.
	UpdateOptions func(before, after client.Object) priorityqueue.AddOpts
	// DeletePriority is the priority of the keys of a deleted object.
	DeletePriority int
	// OnEvent, if set, is called with the object of every event before any key is queued.
	OnEvent func(object client.Object, deleted bool)
}

// On applies the rule to the kinds of the objects.
func (r Rule[K]) On(objects ...client.Object) []Watch[K] {
	watches := make([]Watch[K], len(objects))
	for i, object := range objects {
		watches[i] = Watch[K]{Object: object, Handler: r.Handler()}
	}
	return watches
}

// Handler returns the event handler that follows the rule.
func (r Rule[K]) Handler() handler.TypedFuncs[client.Object, K] {
	if r.OnEvent == nil {
		r.OnEvent = func(client.Object, bool) {}
	}
	return handler.TypedFuncs[client.Object, K]{
		CreateFunc: func(ctx context.Context, e event.TypedCreateEvent[client.Object], q Queue[K]) {
			r.OnEvent(e.Object, false)
			priority := Normal
			if r.CreatePriority != nil {
				priority = r.CreatePriority(e.Object, e.IsInInitialList)
			} else if e.IsInInitialList {
				priority = Background
			}
			options := priorityqueue.AddOpts{Priority: &priority}
			if r.CreateDelay != nil {
				options.After = r.CreateDelay(e.Object)
			}
			if !r.SkipInitial || !e.IsInInitialList {
				r.add(ctx, e.Object, q, options)
			}
		},
		UpdateFunc: func(ctx context.Context, e event.TypedUpdateEvent[client.Object], q Queue[K]) {
			r.OnEvent(e.ObjectNew, false)
			if !r.UpdateFilter(e.ObjectOld, e.ObjectNew) {
				return
			}
			var options priorityqueue.AddOpts
			if r.UpdateOptions != nil {
				options = r.UpdateOptions(e.ObjectOld, e.ObjectNew)
			}
			r.add(ctx, e.ObjectOld, q, options)
			r.add(ctx, e.ObjectNew, q, options)
		},
		DeleteFunc: func(ctx context.Context, e event.TypedDeleteEvent[client.Object], q Queue[K]) {
			r.OnEvent(e.Object, true)
			r.add(ctx, e.Object, q, priorityqueue.AddOpts{Priority: &r.DeletePriority})
		},
	}
}

func (r Rule[K]) add(ctx context.Context, object client.Object, q Queue[K], options priorityqueue.AddOpts) {
	keys, err := r.Keys(ctx, object)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot find what to reconcile for a changed object", "object",
			client.ObjectKeyFromObject(object).String())
	}
	add(q, options, keys)
}

func add[K comparable](q Queue[K], options priorityqueue.AddOpts, keys []K) {
	if prioritized, ok := q.(priorityqueue.PriorityQueue[K]); ok {
		prioritized.AddWithOpts(options, keys...)
		return
	}
	for _, key := range keys {
		q.AddAfter(key, options.After)
	}
}

// ForPolicies is the rule for policies and namespaces. One such object may affect thousands of keys, which must not delay the restart for
// a change.
func ForPolicies[K comparable](keys func(context.Context, client.Object) ([]K, error)) Rule[K] {
	return Rule[K]{
		Keys:           keys,
		UpdateFilter:   SpecOrLabelsChanged,
		CreatePriority: func(client.Object, bool) int { return Background },
		DeletePriority: Low,
		UpdateOptions:  func(_, _ client.Object) priorityqueue.AddOpts { return priorityqueue.AddOpts{Priority: new(Low)} },
	}
}

// ResourceVersionChanged reports whether an update is more than a resync.
func ResourceVersionChanged(before, after client.Object) bool {
	return before.GetResourceVersion() != after.GetResourceVersion()
}

// SpecOrLabelsChanged reports whether the spec or the labels changed. The UID counts too: an object that was recreated while the watch was
// down arrives as an update, possibly with the same generation.
func SpecOrLabelsChanged(before, after client.Object) bool {
	return before.GetUID() != after.GetUID() || before.GetGeneration() != after.GetGeneration() ||
		!maps.Equal(before.GetLabels(), after.GetLabels())
}

// SpecOrMetadataChanged is SpecOrLabelsChanged for sources, whose annotations and owners also matter to policies.
func SpecOrMetadataChanged(before, after client.Object) bool {
	same := func(a, b metav1.OwnerReference) bool { return a.UID == b.UID }
	return SpecOrLabelsChanged(before, after) || !maps.Equal(before.GetAnnotations(), after.GetAnnotations()) ||
		!slices.EqualFunc(before.GetOwnerReferences(), after.GetOwnerReferences(), same)
}

package notifications

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/notify"
)

// notificationWorkers bounds the concurrent deliveries. With several workers, one slow receiver does not delay the others.
const notificationWorkers = 8

type rule = queue.Rule[types.NamespacedName]

// Loop describes the controller and its watches.
func (r *Controller) Loop() queue.Loop[types.NamespacedName] {
	// A Secret that is written all the time costs one read a second.
	debounce := func(_, _ client.Object) priorityqueue.AddOpts { return priorityqueue.AddOpts{After: time.Second} }
	secrets := rule{Keys: r.usersOfSecret, UpdateFilter: queue.ResourceVersionChanged, SkipInitial: true, UpdateOptions: debounce}
	return queue.Loop[types.NamespacedName]{
		Name: "kicknotification", Workers: notificationWorkers, Reconciler: queue.RetryConflicts(r.Unfinished.Track(r.Reconcile)),
		Namespace: func(name types.NamespacedName) string { return name.Namespace },
		LogValues: func(name types.NamespacedName) []any { return []any{"notification", name.String()} },
		Watches: slices.Concat(
			rule{Keys: ownKey, UpdateFilter: specOrTestIDChanged}.On(&v1alpha1.KickNotification{}),
			secrets.On(source.Metadata(v1alpha1.Secret)),
			[]queue.Watch[types.NamespacedName]{{Object: &v1alpha1.KickRequest{}, Handler: r.notificationsOfRequest()}},
		),
	}
}

func ownKey(_ context.Context, object client.Object) ([]types.NamespacedName, error) {
	return []types.NamespacedName{client.ObjectKeyFromObject(object)}, nil
}

func (r *Controller) usersOfSecret(ctx context.Context, secret client.Object) ([]types.NamespacedName, error) {
	var names []types.NamespacedName
	for _, n := range r.notificationsIn(ctx, secret.GetNamespace()) {
		if n.Spec.SecretRef.Name == secret.GetName() {
			names = append(names, client.ObjectKeyFromObject(&n))
		}
	}
	return names, nil
}

// notificationsOfRequest queues the notifications of a namespace when a request is created, advances or is deleted. It remembers a
// completion event, because the request may reopen before a worker is free.
func (r *Controller) notificationsOfRequest() handler.TypedEventHandler[client.Object, types.NamespacedName] {
	add := func(ctx context.Context, request client.Object, completed *notify.Event, q queue.Queue[types.NamespacedName]) {
		for _, n := range r.notificationsIn(ctx, request.GetNamespace()) {
			name := client.ObjectKeyFromObject(&n)
			if completed != nil {
				r.states.of(name).addCompletion(request.GetUID(), *completed)
			}
			q.Add(name)
		}
	}
	return handler.TypedFuncs[client.Object, types.NamespacedName]{
		CreateFunc: func(ctx context.Context, e event.TypedCreateEvent[client.Object], q queue.Queue[types.NamespacedName]) {
			add(ctx, e.Object, nil, q)
		},
		UpdateFunc: func(ctx context.Context, e event.TypedUpdateEvent[client.Object], q queue.Queue[types.NamespacedName]) {
			before, _ := e.ObjectOld.(*v1alpha1.KickRequest)
			after, _ := e.ObjectNew.(*v1alpha1.KickRequest)
			if before == nil || after == nil || !mayCauseEvent(before, after) {
				return
			}
			completed := notify.CompletionEvent(after)
			if previous := notify.CompletionEvent(before); completed != nil && previous != nil && previous.ID == completed.ID {
				completed = nil
			}
			add(ctx, after, completed, q)
		},
		DeleteFunc: func(ctx context.Context, e event.TypedDeleteEvent[client.Object], q queue.Queue[types.NamespacedName]) {
			add(ctx, e.Object, nil, q) // Its unsent events are deleted with it.
		},
	}
}

// mayCauseEvent reports whether an update of a request may cause a new event.
func mayCauseEvent(before, after *v1alpha1.KickRequest) bool {
	if before.Status.Phase != after.Status.Phase || !before.Status.OpenSince().Equal(after.Status.OpenSince()) {
		return true
	}
	return !before.Status.CompletedAt.Equal(after.Status.CompletedAt) ||
		!before.Status.CertificateWarnedAt().Equal(after.Status.CertificateWarnedAt())
}

func (r *Controller) notificationsIn(ctx context.Context, namespace string) []v1alpha1.KickNotification {
	var list v1alpha1.KickNotificationList
	if err := r.Client.List(ctx, &list, client.InNamespace(namespace)); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "list the notifications of a namespace", "namespace", namespace)
	}
	return list.Items
}

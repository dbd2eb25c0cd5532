package session

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	watchtools "k8s.io/client-go/tools/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/connection"
)

// RequestWatcher passes each change of a KickRequest to a handler. It does not use client-go's RetryWatcher, which stops at two usual
// responses of a restarted API server: 403 Forbidden and 410 Gone.
type RequestWatcher struct {
	*Session
	// Handle returns true to end the watch.
	Handle          func(watch.EventType, *v1alpha1.KickRequest) (bool, error)
	resourceVersion string
	known           map[types.UID]*v1alpha1.KickRequest
}

// WatchRequests passes the changes that follow some lists to a handler, one at a time, until an error or the end of the context.
func (s *Session) WatchRequests(
	ctx context.Context, from connection.RequestLists, handle func(watch.EventType, *v1alpha1.KickRequest) error,
) error {
	var handling sync.Mutex
	watches, ctx := errgroup.WithContext(ctx)
	for namespace, list := range from {
		watcher := &RequestWatcher{Session: s.InNamespace(namespace)}
		watcher.Handle = func(kind watch.EventType, r *v1alpha1.KickRequest) (bool, error) {
			handling.Lock()
			defer handling.Unlock()
			return false, handle(kind, r)
		}
		watches.Go(func() error { return watcher.Run(ctx, list) })
	}
	return watches.Wait()
}

// Run starts the watch at the resource version of a list, and continues until the handler or the context ends the watch.
func (w *RequestWatcher) Run(ctx context.Context, from *v1alpha1.KickRequestList) error {
	w.resourceVersion = from.ResourceVersion
	w.known = byUID(from)
	for {
		done, err := RetryWhileUnavailable(ctx, w.Console, w.watchOnce)
		if err != nil && ctx.Err() == nil {
			return fmt.Errorf("watch KickRequests: %w", err)
		}
		if done || !Sleep(ctx, PollInterval) {
			return nil
		}
	}
}

// watchOnce runs one watch until its connection closes. The API server closes every watch after a while.
func (w *RequestWatcher) watchOnce(ctx context.Context) (done bool, err error) {
	changes, err := w.Client.Watch(ctx, &v1alpha1.KickRequestList{}, client.InNamespace(w.Namespace),
		&client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: w.resourceVersion}})
	if err == nil {
		_, err = watchtools.UntilWithoutRetry(ctx, changes, func(event watch.Event) (bool, error) {
			r, ok := event.Object.(*v1alpha1.KickRequest)
			if !ok {
				return false, apierrors.FromObject(event.Object)
			}
			w.resourceVersion = r.ResourceVersion
			w.known[r.UID] = r
			if event.Type == watch.Deleted {
				delete(w.known, r.UID)
			}
			return w.Handle(event.Type, r)
		})
	}
	switch {
	case apierrors.IsResourceExpired(err), apierrors.IsGone(err):
		return w.relist(ctx)
	case errors.Is(err, watchtools.ErrWatchClosed):
		return false, nil
	default:
		return err == nil, err
	}
}

// relist lists the requests, and passes each difference from the known requests to the handler.
func (w *RequestWatcher) relist(ctx context.Context) (done bool, err error) {
	list, err := w.Requests(ctx, false)
	if err != nil {
		return false, err
	}
	earlier := w.known
	w.resourceVersion = list.ResourceVersion
	w.known = byUID(list)
	for uid, r := range earlier {
		if w.known[uid] == nil && !done && err == nil {
			done, err = w.Handle(watch.Deleted, r)
		}
	}
	for _, r := range list.Items {
		changed := earlier[r.UID] == nil || earlier[r.UID].ResourceVersion != r.ResourceVersion
		if changed && !done && err == nil {
			done, err = w.Handle(watch.Modified, &r)
		}
	}
	return done, err
}

func byUID(list *v1alpha1.KickRequestList) map[types.UID]*v1alpha1.KickRequest {
	found := map[types.UID]*v1alpha1.KickRequest{}
	for i := range list.Items {
		found[list.Items[i].UID] = &list.Items[i]
	}
	return found
}

package kubectl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/apimachinery/pkg/watch"
	watchtools "k8s.io/client-go/tools/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// apiServerStartupGrace is how long any error is retried after an outage. A starting API server refuses users until it has loaded their roles.
const apiServerStartupGrace = 15 * time.Second

// retryWhileUnavailable repeats a read while the API server is unavailable, until the context ends.
func retryWhileUnavailable[T any](ctx context.Context, out console, read func(context.Context) (T, error)) (T, error) {
	var downAt time.Time
	for {
		result, err := read(ctx)
		if isUnavailable(err) && ctx.Err() == nil {
			if time.Since(downAt) > apiServerStartupGrace {
				out.printErrLine("The API server is unavailable, trying again: %v", err)
			}
			downAt = time.Now()
		}
		if err == nil || time.Since(downAt) > apiServerStartupGrace || !sleep(ctx, pollInterval) {
			return result, err
		}
	}
}

// isUnavailable reports whether an error comes from the network, or from an API server that stops, starts or is overloaded.
func isUnavailable(err error) bool {
	if status, ok := errors.AsType[*apierrors.StatusError](err); ok {
		return status.ErrStatus.Code >= 500 || apierrors.IsTooManyRequests(err)
	}
	_, network := errors.AsType[*net.OpError](err)
	disconnected := errors.Is(err, io.ErrUnexpectedEOF) || utilnet.IsProbableEOF(err) || utilnet.IsHTTP2ConnectionLost(err)
	return network || disconnected || utilnet.IsTimeout(err)
}

// sleep sleeps, and returns false if the context ends first.
func sleep(ctx context.Context, length time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(length):
	}
	return ctx.Err() == nil
}

// requestWatcher passes each change of a request to a handler. It does not use client-go's RetryWatcher, which ends at two usual answers
// of a restarted API server: 403 Forbidden and 410 Gone.
type requestWatcher struct {
	*session
	allNamespaces bool
	// handle returns true to end the watch.
	handle          func(watch.EventType, *v1alpha1.KickRequest) (bool, error)
	resourceVersion string
	known           map[types.UID]*v1alpha1.KickRequest
}

// run begins after a list, and goes on until the handler or the context ends the watch.
func (f *requestWatcher) run(ctx context.Context, from *v1alpha1.KickRequestList) error {
	f.resourceVersion = from.ResourceVersion
	f.known = byUID(from)
	for {
		done, err := retryWhileUnavailable(ctx, f.console, f.watchOnce)
		if err != nil && ctx.Err() == nil {
			return fmt.Errorf("watch KickRequests: %w", err)
		}
		if done || !sleep(ctx, pollInterval) {
			return nil
		}
	}
}

// watchOnce follows one connection to its end. The API server closes every watch after a while.
func (f *requestWatcher) watchOnce(ctx context.Context) (done bool, err error) {
	changes, err := f.Client.Watch(ctx, &v1alpha1.KickRequestList{}, f.In(f.allNamespaces),
		&client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: f.resourceVersion}})
	if err == nil {
		_, err = watchtools.UntilWithoutRetry(ctx, changes, func(event watch.Event) (bool, error) {
			r, ok := event.Object.(*v1alpha1.KickRequest)
			if !ok {
				return false, apierrors.FromObject(event.Object)
			}
			if f.resourceVersion, f.known[r.UID] = r.ResourceVersion, r; event.Type == watch.Deleted {
				delete(f.known, r.UID)
			}
			return f.handle(event.Type, r)
		})
	}
	switch {
	case apierrors.IsResourceExpired(err), apierrors.IsGone(err):
		return f.relist(ctx)
	case errors.Is(err, watchtools.ErrWatchClosed):
		return false, nil
	default:
		return err == nil, err
	}
}

// relist lists the requests, and passes on how they differ from the known ones.
func (f *requestWatcher) relist(ctx context.Context) (done bool, err error) {
	list, err := f.Requests(ctx, f.allNamespaces)
	if err != nil {
		return false, err
	}
	earlier := f.known
	f.resourceVersion = list.ResourceVersion
	f.known = byUID(list)
	for uid, r := range earlier {
		if f.known[uid] == nil && !done && err == nil {
			done, err = f.handle(watch.Deleted, r)
		}
	}
	for _, r := range list.Items {
		changed := earlier[r.UID] == nil || earlier[r.UID].ResourceVersion != r.ResourceVersion
		if changed && !done && err == nil {
			done, err = f.handle(watch.Modified, &r)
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

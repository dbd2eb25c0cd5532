package lean

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Requests watches the requests of all namespaces. Each write of KICK comes back as an event, and client-go parses the JSON of an event
// five times to find out what it holds. This watch knows the kind, and parses once.
type Requests struct{ api rest.Interface }

// NewRequests sends no request yet.
func NewRequests(config *rest.Config, connections *http.Client) (*Requests, error) {
	api, err := newAPI(config, connections)
	return &Requests{api}, err
}

// NewInformer is a NewInformer of controller-runtime's cache.
type NewInformer = func(toolscache.ListerWatcher, runtime.Object, time.Duration, toolscache.Indexers) toolscache.SharedIndexInformer

// Serving gives this watch to the informer of requests, and leaves all else as it is.
func (r *Requests) Serving(next NewInformer) NewInformer {
	return func(
		feed toolscache.ListerWatcher, example runtime.Object, resync time.Duration, indexers toolscache.Indexers,
	) toolscache.SharedIndexInformer {
		if _, is := example.(*v1alpha1.KickRequest); is {
			lists := toolscache.ToListerWithContext(feed)
			feed = &toolscache.ListWatch{ListWithContextFunc: lists.ListWithContext, WatchFuncWithContext: r.Watch}
		}
		return next(feed, example, resync, indexers)
	}
}

// Watch is a toolscache.WatchFuncWithContext.
func (r *Requests) Watch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
	options.Watch, options.AllowWatchBookmarks = true, true
	stream, err := r.api.Get().Resource(requests).SetHeader("Accept", runtime.ContentTypeJSON).
		SpecificallyVersionedParams(&options, metav1.ParameterCodec, metav1.SchemeGroupVersion).Stream(ctx)
	if utilnet.IsProbableEOF(err) || utilnet.IsTimeout(err) {
		return watch.NewEmptyWatch(), nil // As in client-go, a broken connection only ends the watch.
	}
	if err != nil {
		return nil, err
	}
	unreadable := apierrors.NewClientErrorReporter(http.StatusInternalServerError, http.MethodGet, "ClientWatchDecoding")
	return watch.NewStreamWatcherWithLogger(log.FromContext(ctx), events{stream, json.NewDecoder(stream)}, unreadable), nil
}

// events implements watch.Decoder.
type events struct {
	stream  io.Closer
	decoder *json.Decoder
}

// event holds a request, or the fields of the metav1.Status with which the API server ends a watch.
type event struct {
	Type   watch.EventType `json:"type"`
	Object struct {
		*v1alpha1.KickRequest
		Code    int32                 `json:"code"`
		Reason  metav1.StatusReason   `json:"reason"`
		Message string                `json:"message"`
		Details *metav1.StatusDetails `json:"details"`
	} `json:"object"`
}

// Decode implements watch.Decoder.
func (e events) Decode() (watch.EventType, runtime.Object, error) {
	var next event
	err := e.decoder.Decode(&next)
	switch object := next.Object; next.Type {
	case watch.Error: // The decoder has complained that the status is a text, and has gone on.
		return watch.Error, &metav1.Status{
			Status: metav1.StatusFailure, Code: object.Code, Reason: object.Reason, Message: object.Message, Details: object.Details,
		}, nil
	case watch.Added, watch.Modified, watch.Deleted, watch.Bookmark:
		if object.KickRequest == nil {
			return "", nil, errors.New("an event has no request")
		}
		object.TypeMeta = metav1.TypeMeta{} // The lists of the informer have none either.
		return next.Type, object.KickRequest, err
	default:
		if err == nil {
			err = fmt.Errorf("an event has the unknown type %q", next.Type)
		}
		return "", nil, err
	}
}

// Close implements watch.Decoder.
func (e events) Close() { _ = e.stream.Close() }

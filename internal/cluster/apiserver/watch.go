package apiserver

import (
	"context"
	"fmt"
	"io"
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/json"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// NewRequestWatch returns a function that watches the KickRequests of all namespaces. Every status that KICK writes comes back through this
// watch. client-go parses each event five times, because it has to find the kind first; this watch parses it twice.
func NewRequestWatch(config *rest.Config, httpClient *http.Client) (cache.WatchFuncWithContext, error) {
	requests, err := newRESTClient("KickRequest", config, httpClient)
	if err != nil {
		return nil, fmt.Errorf("set up the watch of KickRequests: %w", err)
	}
	reporter := apierrors.NewClientErrorReporter(http.StatusInternalServerError, http.MethodGet, "ClientWatchDecoding")
	return func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
		options.Watch = true
		body, err := requests.Get().Resource("kickrequests").SetHeader("Accept", runtime.ContentTypeJSON).
			SpecificallyVersionedParams(&options, metav1.ParameterCodec, metav1.SchemeGroupVersion).Stream(ctx)
		if err != nil {
			return nil, err
		}
		decoder := requestEventDecoder{body: body, events: json.NewDecoderCaseSensitivePreserveInts(body)}
		return watch.NewStreamWatcherWithLogger(log.FromContext(ctx), decoder, reporter), nil
	}, nil
}

type requestEventDecoder struct {
	body   io.Closer
	events json.Decoder
}

// Decode implements watch.Decoder.
func (d requestEventDecoder) Decode() (watch.EventType, runtime.Object, error) {
	var event metav1.WatchEvent
	if err := d.events.Decode(&event); err != nil {
		return "", nil, err // The watcher recognizes the end of the stream only by the unwrapped error.
	}
	var object runtime.Object
	eventType := watch.EventType(event.Type)
	switch eventType {
	case watch.Added, watch.Modified, watch.Deleted, watch.Bookmark:
		object = &v1alpha1.KickRequest{}
	case watch.Error:
		object = &metav1.Status{}
	default:
		return "", nil, fmt.Errorf("unknown type of watch event: %q", event.Type)
	}
	return eventType, object, json.UnmarshalCaseSensitivePreserveInts(event.Object.Raw, object)
}

// Close implements watch.Decoder.
func (d requestEventDecoder) Close() { _ = d.body.Close() }

package apiserver

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// NewRequestWatch returns a function that watches the KickRequests of all namespaces. Every status that KICK writes comes back through this
// watch. client-go parses each event five times, because it has to find the kind first; this watch parses it once.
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
		decoder := requestEventDecoder{body: body, lines: bufio.NewReader(body)}
		return watch.NewStreamWatcherWithLogger(log.FromContext(ctx), decoder, reporter), nil
	}, nil
}

// requestEventDecoder reads a watch in JSON, which has one event in each line.
type requestEventDecoder struct {
	body  io.Closer
	lines *bufio.Reader
}

type watchEvent[T v1alpha1.KickRequest | metav1.Status] struct {
	Type   watch.EventType `json:"type"`
	Object T               `json:"object"`
}

// Decode implements watch.Decoder.
func (d requestEventDecoder) Decode() (watch.EventType, runtime.Object, error) {
	line, err := d.lines.ReadBytes('\n')
	if err != nil {
		return "", nil, err // The watcher recognizes the end of the stream only by the unwrapped error.
	}
	var event watchEvent[v1alpha1.KickRequest]
	switch err := json.Unmarshal(line, &event); { // It sets the type even if the object does not fit.
	case event.Type == watch.Error:
		var failure watchEvent[metav1.Status]
		return watch.Error, &failure.Object, json.Unmarshal(line, &failure)
	case err != nil:
		return "", nil, err
	case !slices.Contains([]watch.EventType{watch.Added, watch.Modified, watch.Deleted, watch.Bookmark}, event.Type):
		return "", nil, fmt.Errorf("unknown type of watch event: %q", event.Type)
	case event.Object.ResourceVersion == "":
		return "", nil, fmt.Errorf("a watch event of type %s has no resourceVersion", event.Type)
	default:
		return event.Type, &event.Object, nil
	}
}

// Close implements watch.Decoder.
func (d requestEventDecoder) Close() { _ = d.body.Close() }

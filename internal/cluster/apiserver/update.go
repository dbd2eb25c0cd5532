package apiserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// onlyMetadata asks for the metadata of an object. A server that cannot convert the object may answer with all of it.
const onlyMetadata = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json"

// WithMetadataOnlyUpdates returns a client that does not read back what it has written to a ledger or to the status of a request. Such an
// update changes only the resourceVersion of the caller's object. Decoding the responses would take a tenth of KICK's CPU time in a burst.
func WithMetadataOnlyUpdates(base client.Client, config *rest.Config, httpClient *http.Client) (client.Client, error) {
	config = rest.CopyConfig(config)
	config.WarningHandlerWithContext = log.NewKubeAPIWarningLogger(log.KubeAPIWarningLoggerOptions{})
	codecs := serializer.NewCodecFactory(base.Scheme())
	forKind := func(kind string) (rest.Interface, error) { // Each kind has its own rate limit.
		return apiutil.RESTClientForGVK(v1alpha1.GroupVersion.WithKind(kind), true, false, config, codecs, httpClient)
	}
	ledgers, ledgersErr := forKind("KickLedger")
	requests, requestsErr := forKind("KickRequest")
	if err := errors.Join(ledgersErr, requestsErr); err != nil {
		return nil, fmt.Errorf("set up the client for updates: %w", err)
	}
	return metadataOnlyClient{Client: base, ledgers: ledgers, requests: requests}, nil
}

type metadataOnlyClient struct {
	client.Client
	ledgers, requests rest.Interface
}

// Update implements client.Writer.
func (c metadataOnlyClient) Update(ctx context.Context, object client.Object, options ...client.UpdateOption) error {
	if _, isLedger := object.(*v1alpha1.KickLedger); !isLedger {
		return c.Client.Update(ctx, object, options...)
	}
	return put(ctx, c.ledgers.Put().Resource("kickledgers"), object, new(client.UpdateOptions).ApplyOptions(options))
}

// Status implements client.StatusClient.
func (c metadataOnlyClient) Status() client.SubResourceWriter {
	return metadataOnlyStatusWriter{SubResourceWriter: c.Client.Status(), requests: c.requests}
}

type metadataOnlyStatusWriter struct {
	client.SubResourceWriter
	requests rest.Interface
}

// Update implements client.SubResourceWriter.
func (s metadataOnlyStatusWriter) Update(ctx context.Context, object client.Object, options ...client.SubResourceUpdateOption) error {
	if _, isRequest := object.(*v1alpha1.KickRequest); !isRequest {
		return s.SubResourceWriter.Update(ctx, object, options...)
	}
	applied := new(client.SubResourceUpdateOptions).ApplyOptions(options)
	return put(ctx, s.requests.Put().Resource("kickrequests").SubResource("status"), object, &applied.UpdateOptions)
}

func put(ctx context.Context, request *rest.Request, object client.Object, options *client.UpdateOptions) error {
	result := request.Namespace(object.GetNamespace()).Name(object.GetName()).SetHeader("Accept", onlyMetadata).
		SpecificallyVersionedParams(options.AsUpdateOptions(), metav1.ParameterCodec, metav1.SchemeGroupVersion).Body(object).Do(ctx)
	body, err := result.Raw()
	if err != nil {
		return result.Error() // It has the reason and the message of the API server.
	}
	var response struct {
		Metadata struct{ ResourceVersion string }
	}
	if err := json.Unmarshal(body, &response); err != nil {
		return fmt.Errorf("decode the answer of the API server: %w", err)
	}
	object.SetResourceVersion(response.Metadata.ResourceVersion)
	return nil
}

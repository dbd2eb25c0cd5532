package apiserver

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// onlyMetadata asks for the metadata of an object, which the API server can send as Protobuf even for a custom resource. A server that
// cannot convert the object may answer with all of it.
const onlyMetadata = runtime.ContentTypeProtobuf + ";as=PartialObjectMetadata;g=meta.k8s.io;v=v1," + runtime.ContentTypeJSON

// WithMetadataOnlyResponses returns a client that reads back only the metadata when it creates a ledger or a request, or updates a ledger
// or the status of a request. These are most of KICK's writes, and decoding JSON costs more CPU time than encoding it.
func WithMetadataOnlyResponses(base client.Client, config *rest.Config, httpClient *http.Client) (client.Client, error) {
	ledgers, ledgersErr := newRESTClient("KickLedger", config, httpClient)
	requests, requestsErr := newRESTClient("KickRequest", config, httpClient)
	if err := errors.Join(ledgersErr, requestsErr); err != nil {
		return nil, fmt.Errorf("set up the client for writes: %w", err)
	}
	return metadataOnlyClient{Client: base, ledgers: ledgers, requests: requests}, nil
}

type metadataOnlyClient struct {
	client.Client
	ledgers, requests rest.Interface
}

// Create implements client.Writer.
func (c metadataOnlyClient) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	applied := new(client.CreateOptions).ApplyOptions(options).AsCreateOptions()
	switch typed := object.(type) {
	case *v1alpha1.KickLedger:
		return write(ctx, c.ledgers.Post().Resource("kickledgers"), typed, applied, &typed.ObjectMeta)
	case *v1alpha1.KickRequest:
		return write(ctx, c.requests.Post().Resource("kickrequests"), typed, applied, &typed.ObjectMeta)
	default:
		return c.Client.Create(ctx, object, options...)
	}
}

// Update implements client.Writer.
func (c metadataOnlyClient) Update(ctx context.Context, object client.Object, options ...client.UpdateOption) error {
	ledger, isLedger := object.(*v1alpha1.KickLedger)
	if !isLedger {
		return c.Client.Update(ctx, object, options...)
	}
	applied := new(client.UpdateOptions).ApplyOptions(options).AsUpdateOptions()
	return write(ctx, c.ledgers.Put().Resource("kickledgers").Name(ledger.Name), ledger, applied, &ledger.ObjectMeta)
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
	kickRequest, isRequest := object.(*v1alpha1.KickRequest)
	if !isRequest {
		return s.SubResourceWriter.Update(ctx, object, options...)
	}
	applied := new(client.SubResourceUpdateOptions).ApplyOptions(options).AsUpdateOptions()
	request := s.requests.Put().Resource("kickrequests").Name(kickRequest.Name).SubResource("status")
	return write(ctx, request, kickRequest, applied, &kickRequest.ObjectMeta)
}

// write sends an object, and replaces its metadata with what the API server has stored.
func write(ctx context.Context, request *rest.Request, object, options runtime.Object, metadata *metav1.ObjectMeta) error {
	var stored metav1.PartialObjectMetadata
	err := request.Namespace(metadata.Namespace).SetHeader("Accept", onlyMetadata).
		SpecificallyVersionedParams(options, metav1.ParameterCodec, metav1.SchemeGroupVersion).Body(object).Do(ctx).Into(&stored)
	if err != nil {
		return err
	}
	stored.ManagedFields = nil // The API server keeps them when the next update omits them.
	*metadata = stored.ObjectMeta
	return nil
}

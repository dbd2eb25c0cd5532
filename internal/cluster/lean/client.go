// Package lean spares KICK most of the JSON of its own kinds, which have no protobuf. It writes requests and ledgers without reading them
// back, and parses each event of a request once.
package lean

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// onlyMetadata asks for the answer that client-go's metadata client asks for.
const onlyMetadata = runtime.ContentTypeProtobuf + ";as=PartialObjectMetadata;g=meta.k8s.io;v=v1"

const requests = "kickrequests"

// Client is a client whose creations and updates of requests and ledgers fill in only what the API server assigns. Decoding the whole
// answer would cost more than the rest of the write.
type Client struct {
	client.Client
	api rest.Interface
}

// Wrap returns a client that leaves all other calls to the given one.
func Wrap(other client.Client, config *rest.Config, connections *http.Client) (*Client, error) {
	api, err := newAPI(config, connections)
	return &Client{Client: other, api: api}, err
}

func newAPI(config *rest.Config, connections *http.Client) (rest.Interface, error) {
	config = metadata.ConfigFor(config)
	config.GroupVersion, config.APIPath = &v1alpha1.GroupVersion, "/apis"
	api, err := rest.RESTClientForConfigAndClient(config, connections)
	if err != nil {
		return nil, fmt.Errorf("set up the client for requests and ledgers: %w", err)
	}
	return api, nil
}

// namesOf returns the kind and resource of an object, empty for one that this package does not write.
func namesOf(object client.Object) (kind, resource string) {
	switch object.(type) {
	case *v1alpha1.KickRequest:
		return "KickRequest", requests
	case *v1alpha1.KickLedger:
		return "KickLedger", "kickledgers"
	default:
		return "", ""
	}
}

// Create implements client.Writer.
func (c *Client) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	if kind, _ := namesOf(object); kind == "" || len(options) > 0 {
		return c.Client.Create(ctx, object, options...)
	}
	return send(ctx, c.api.Post(), object)
}

// Update implements client.Writer.
func (c *Client) Update(ctx context.Context, object client.Object, options ...client.UpdateOption) error {
	if kind, _ := namesOf(object); kind == "" || len(options) > 0 {
		return c.Client.Update(ctx, object, options...)
	}
	return send(ctx, c.api.Put().Name(object.GetName()), object)
}

// Status implements client.StatusClient.
func (c *Client) Status() client.SubResourceWriter { return status{c.Client.Status(), c.api} }

type status struct {
	client.SubResourceWriter
	api rest.Interface
}

// Update implements client.SubResourceWriter.
func (s status) Update(ctx context.Context, object client.Object, options ...client.SubResourceUpdateOption) error {
	asked := (&client.SubResourceUpdateOptions{}).ApplyOptions(options)
	onlyOwner := client.SubResourceUpdateOptions{UpdateOptions: client.UpdateOptions{FieldManager: asked.FieldManager}}
	if kind, _ := namesOf(object); kind == "" || !reflect.DeepEqual(*asked, onlyOwner) {
		return s.SubResourceWriter.Update(ctx, object, options...)
	}
	return send(ctx, s.api.Put().Name(object.GetName()).SubResource("status").Param("fieldManager", asked.FieldManager), object)
}

func send(ctx context.Context, request *rest.Request, object client.Object) error {
	kind, resource := namesOf(object)
	object.GetObjectKind().SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(kind))
	body, err := json.Marshal(object)
	if err != nil {
		return fmt.Errorf("encode the %s: %w", kind, err)
	}
	var stored metav1.PartialObjectMetadata
	err = request.Namespace(object.GetNamespace()).Resource(resource).
		SetHeader("Content-Type", runtime.ContentTypeJSON).SetHeader("Accept", onlyMetadata).Body(body).Do(ctx).Into(&stored)
	if err != nil {
		return err
	}
	object.SetUID(stored.UID)
	object.SetResourceVersion(stored.ResourceVersion)
	object.SetGeneration(stored.Generation)
	object.SetCreationTimestamp(stored.CreationTimestamp)
	return nil
}

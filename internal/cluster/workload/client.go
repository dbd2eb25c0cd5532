package workload

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
)

// ReferenceIndex is the cache index of workloads by the sources they consume; deps.Source.String makes its values.
const ReferenceIndex = "spec.references"

// Client reads and stamps workloads.
type Client struct {
	// Cache serves slimmed workloads and the ReferenceIndex.
	Cache client.Reader
	// Live reads from the API server.
	Live client.Reader
	// Rollouts serves the Argo Rollouts in place of Cache. If it is nil, they come from Live.
	Rollouts Rollouts
	// Writer writes stamps.
	Writer client.Writer
	// SigningKey returns the key that signs the record of displaced stamps. Without it no record is kept.
	SigningKey func() []byte
	// Namespaced is true if KICK may make no cluster-wide request. It then does not read nodes.
	Namespaced bool
	// Unindexed is true if Cache lacks the ReferenceIndex, as the API server does. Consumers then lists a namespace only once, so
	// such a client serves one question on one goroutine.
	Unindexed bool

	// indexed stands in for the ReferenceIndex, by namespace.
	indexed map[string]map[deps.Source][]*Workload
}

// References extracts the values of the ReferenceIndex.
func References(object client.Object) []string {
	workload, ok := Of(object)
	if !ok {
		return nil
	}
	var values []string
	for _, reference := range workload.References() {
		values = append(values, reference.String())
	}
	return append(values, workload.listed()...)
}

// Cached returns the workload from the cache, nil if there is none.
func (c *Client) Cached(ctx context.Context, key Key) (*Workload, error) {
	workload, err := get(ctx, c.Cache, c.rollouts(), key)
	if workload != nil {
		workload.cached = true
	}
	return workload, err
}

// Read returns the workload from the API server, nil if there is none.
func (c *Client) Read(ctx context.Context, key Key) (*Workload, error) {
	return get(ctx, c.Live, &ListedRollouts{Live: c.Live}, key)
}

func get(ctx context.Context, reader client.Reader, rollouts Rollouts, key Key) (*Workload, error) {
	if key.Kind == v1alpha1.ArgoRollout {
		return ofRollout(rollouts.Get(ctx, key))
	}
	kind, known := kinds[key.Kind]
	if !known {
		return nil, fmt.Errorf("get workload %s: unknown kind", key)
	}
	object := kind.object()
	if err := reader.Get(ctx, key.objectKey(), object); err != nil {
		if apierrors.IsNotFound(err) {
			return nil, nil
		}
		return nil, fmt.Errorf("get workload %s: %w", key, err)
	}
	return &Workload{Key: key, object: object, kind: kind}, nil
}

// Consumers returns the workloads of the namespace that consume the source, from the cache.
func (c *Client) Consumers(ctx context.Context, namespace string, source deps.Source) ([]*Workload, error) {
	if c.Unindexed {
		err := c.index(ctx, namespace)
		return slices.Clone(c.indexed[namespace][source]), err
	}
	return c.indexedBy(ctx, namespace, source.String())
}

func (c *Client) index(ctx context.Context, namespace string) error {
	if c.indexed[namespace] != nil {
		return nil
	}
	all, err := c.InNamespace(ctx, namespace)
	if err != nil {
		return err
	}
	consumers := map[deps.Source][]*Workload{}
	for _, w := range all {
		for _, reference := range w.References() {
			consumers[reference.Source] = append(consumers[reference.Source], w)
		}
		if anySource := (deps.Source{Name: anyName}); w.Lists() {
			consumers[anySource] = append(consumers[anySource], w)
		}
	}
	if c.indexed == nil {
		c.indexed = map[string]map[deps.Source][]*Workload{}
	}
	c.indexed[namespace] = consumers
	return nil
}

// Consumed reports whether any workload of the namespace consumes the source, from the cache.
func (c *Client) Consumed(ctx context.Context, namespace string, source deps.Source) (bool, error) {
	consumers, err := c.indexedBy(ctx, namespace, source.String(), client.Limit(1))
	return len(consumers) > 0, err
}

// InNamespace returns all workloads of the namespace, from the cache.
func (c *Client) InNamespace(ctx context.Context, namespace string) ([]*Workload, error) {
	return c.indexedBy(ctx, namespace, "")
}

// indexedBy lists the workloads of a namespace that have a value in the ReferenceIndex, or all for the empty value. The options apply
// to the built-in kinds.
func (c *Client) indexedBy(ctx context.Context, namespace, value string, options ...client.ListOption) ([]*Workload, error) {
	if options = append(options, client.InNamespace(namespace)); value != "" {
		options = append(options, client.MatchingFields{ReferenceIndex: value})
	}
	workloads, err := c.list(ctx, options...)
	if err != nil {
		return nil, err
	}
	rollouts, err := c.rollouts().In(ctx, namespace)
	for _, found := range rollouts {
		if workload, _ := Of(found); value == "" || slices.Contains(References(found), value) {
			workload.cached = true
			workloads = append(workloads, workload)
		}
	}
	return workloads, err
}

func (c *Client) list(ctx context.Context, options ...client.ListOption) ([]*Workload, error) {
	var workloads []*Workload
	for _, name := range builtIn {
		list := kinds[name].list()
		if err := c.Cache.List(ctx, list, options...); err != nil {
			return nil, fmt.Errorf("list workloads of kind %s: %w", name, err)
		}
		err := meta.EachListItem(list, func(item runtime.Object) error {
			if workload, ok := Of(item.(client.Object)); ok {
				workload.cached = true
				workloads = append(workloads, workload)
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("list workloads of kind %s: %w", name, err)
		}
	}
	return workloads, nil
}

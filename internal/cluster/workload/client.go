package workload

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Store serves the workloads of the built-in kinds.
type Store interface {
	// Get returns a workload, nil if there is none.
	Get(ctx context.Context, key Key) (*Workload, error)
	// List returns the workloads of a namespace whose IndexKeys include indexKey. The empty key matches all workloads, and may be combined
	// with the empty namespace to list all namespaces.
	List(ctx context.Context, namespace, indexKey string) ([]*Workload, error)
}

// Client reads and restarts workloads.
type Client struct {
	// Cache serves the built-in kinds, and ArgoRollouts the Argo Rollouts. If either is nil, the client uses Live for it.
	Cache        Store
	ArgoRollouts ArgoRolloutStore
	// Live reads from the API server.
	Live client.Reader
	// Writer writes stamps.
	Writer client.Writer
	// SigningKey returns the key that signs the record of overwritten stamps. If SigningKey is nil, no record is kept.
	SigningKey func() []byte
	// Namespaced is true if KICK may make no cluster-wide request. It then does not read nodes.
	Namespaced bool
	// IndexLocally makes the client list each namespace once and index the workloads by source, which the API server cannot do. Use such a
	// client for one operation on one goroutine.
	IndexLocally bool

	// localIndex holds the workloads by namespace and index key, if IndexLocally is set.
	localIndex map[string]map[string][]*Workload
}

// GetCached returns the workload from the cache, nil if there is none.
func (c *Client) GetCached(ctx context.Context, key Key) (*Workload, error) {
	return get(ctx, c.store(), c.argoRollouts(), key)
}

// GetLive returns the workload from the API server, nil if there is none.
func (c *Client) GetLive(ctx context.Context, key Key) (*Workload, error) {
	return get(ctx, liveStore{c.Live}, &LiveArgoRollouts{Live: c.Live}, key)
}

func get(ctx context.Context, store Store, argoRollouts ArgoRolloutStore, key Key) (*Workload, error) {
	switch {
	case BuiltIn(key.Kind):
		w, err := store.Get(ctx, key)
		if err != nil {
			return nil, err
		}
		return attachFlaggerTarget(ctx, store, w)
	case key.Kind == v1alpha1.ArgoRollout:
		return ofArgoRollout(argoRollouts.Get(ctx, key))
	default:
		return nil, unknownKindError(key)
	}
}

func unknownKindError(key Key) error { return fmt.Errorf("get workload %s: unknown kind", key) }

// Consumers returns the workloads of the namespace that consume the source, from the cache.
func (c *Client) Consumers(ctx context.Context, namespace string, source sourceref.Source) ([]*Workload, error) {
	return c.find(ctx, namespace, source.String())
}

// HasConsumers reports whether any workload of the namespace consumes the source, from the cache.
func (c *Client) HasConsumers(ctx context.Context, namespace string, source sourceref.Source) (bool, error) {
	consumers, err := c.Consumers(ctx, namespace, source)
	return len(consumers) > 0, err
}

// InNamespace returns all workloads of the namespace, from the cache.
func (c *Client) InNamespace(ctx context.Context, namespace string) ([]*Workload, error) {
	if index := c.localIndex[namespace]; index != nil {
		return slices.Clone(index[""]), nil
	}
	return c.list(ctx, namespace, "")
}

// Only returns a client for one operation, whose lists of a namespace have only some workloads. It reads no other workload.
func (c *Client) Only(ctx context.Context, namespace string, keys []Key) (*Client, error) {
	var found []*Workload
	for _, key := range keys {
		w, err := c.GetCached(ctx, key)
		if err != nil {
			return nil, err
		}
		if w != nil {
			found = append(found, w)
		}
	}
	narrowed := *c
	narrowed.IndexLocally = true
	narrowed.localIndex = map[string]map[string][]*Workload{namespace: indexOf(found)}
	return &narrowed, nil
}

func indexOf(all []*Workload) map[string][]*Workload {
	index := map[string][]*Workload{"": all}
	for _, w := range all {
		for _, indexKey := range w.IndexKeys() {
			index[indexKey] = append(index[indexKey], w)
		}
	}
	return index
}

// find returns the workloads of a namespace that have an index key.
func (c *Client) find(ctx context.Context, namespace, indexKey string) ([]*Workload, error) {
	if !c.IndexLocally {
		return c.list(ctx, namespace, indexKey)
	}
	if c.localIndex[namespace] == nil {
		all, err := c.InNamespace(ctx, namespace)
		if err != nil {
			return nil, err
		}
		if c.localIndex == nil {
			c.localIndex = map[string]map[string][]*Workload{}
		}
		c.localIndex[namespace] = indexOf(all)
	}
	return slices.Clone(c.localIndex[namespace][indexKey]), nil
}

// list is Store.List for all kinds.
func (c *Client) list(ctx context.Context, namespace, indexKey string) ([]*Workload, error) {
	workloads, err := c.store().List(ctx, namespace, indexKey)
	if err != nil {
		return nil, err
	}
	if workloads, err = c.withPrimaries(ctx, workloads, indexKey); err != nil {
		return nil, err
	}
	argoRollouts, err := c.argoRollouts().List(ctx, namespace)
	for _, found := range argoRollouts {
		workloads = appendMatching(workloads, found, indexKey)
	}
	return workloads, err
}

func appendMatching(workloads []*Workload, object client.Object, indexKey string) []*Workload {
	if w, _ := Of(object); indexKey == "" || slices.Contains(w.IndexKeys(), indexKey) {
		return append(workloads, w)
	}
	return workloads
}

func (c *Client) store() Store {
	if c.Cache != nil {
		return c.Cache
	}
	return liveStore{c.Live}
}

// liveStore is the API server as a Store.
type liveStore struct{ live client.Reader }

func (s liveStore) Get(ctx context.Context, key Key) (*Workload, error) {
	object, known := NewObject(key.Kind)
	if !known {
		return nil, unknownKindError(key)
	}
	if err := s.live.Get(ctx, key.objectKey(), object); err != nil {
		return nil, client.IgnoreNotFound(fmt.Errorf("get workload %s: %w", key, err))
	}
	w, _ := Of(object)
	return w, nil
}

func (s liveStore) List(ctx context.Context, namespace, indexKey string) (workloads []*Workload, err error) {
	for _, name := range builtIn {
		list := kinds[name].list()
		if err = s.live.List(ctx, list, client.InNamespace(namespace)); err == nil {
			err = meta.EachListItem(list, func(item runtime.Object) error {
				workloads = appendMatching(workloads, item.(client.Object), indexKey)
				return nil
			})
		}
		if err != nil {
			return nil, fmt.Errorf("list workloads of kind %s: %w", name, err)
		}
	}
	return workloads, nil
}

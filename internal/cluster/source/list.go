package source

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// InNamespace names the sources of one kind in a namespace, for patterns to be matched against.
func (r *Reader) InNamespace(ctx context.Context, namespace string, kind v1alpha1.SourceKind) ([]sourceref.Source, error) {
	list := metadataList(kind)
	if err := r.Cache.List(ctx, list, client.InNamespace(namespace)); err != nil {
		return nil, fmt.Errorf("list the sources of kind %s in namespace %s: %w", kind, namespace, err)
	}
	sources := make([]sourceref.Source, len(list.Items))
	for i := range list.Items {
		sources[i] = sourceref.Source{Kind: kind, Name: list.Items[i].Name}
	}
	return sources, nil
}

func metadataList(kind v1alpha1.SourceKind) *metav1.PartialObjectMetadataList {
	return &metav1.PartialObjectMetadataList{APIVersion: "v1", Kind: string(kind) + "List"}
}

// indexNamespaces adds the index of namespaces at its first use. It takes memory for every source, and a standby replica never needs it.
func (c *Cache) indexNamespaces(kind v1alpha1.SourceKind) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, indexer := range c.indexers[kind] {
		if indexer.GetIndexers()[toolscache.NamespaceIndex] != nil {
			continue
		}
		if err := indexer.AddIndexers(toolscache.Indexers{toolscache.NamespaceIndex: toolscache.MetaNamespaceIndexFunc}); err != nil {
			return fmt.Errorf("index the sources of kind %s by namespace: %w", kind, err)
		}
	}
	return nil
}

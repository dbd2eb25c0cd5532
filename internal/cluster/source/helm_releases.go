package source

import (
	"context"
	"errors"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/helm"
)

// Release returns the revisions of a Helm release, from the metadata of their records. Helm keeps them in either kind of source.
func (r *Reader) Release(ctx context.Context, id helm.ID) (helm.Release, error) {
	release := helm.Release{ID: id}
	for _, kind := range Kinds() {
		records := metadataList(kind)
		if err := r.Cache.List(ctx, records, client.InNamespace(id.Namespace), client.MatchingLabels(id.Labels())); err != nil {
			return helm.Release{ID: id}, fmt.Errorf("list the records of the Helm release %s: %w", id, err)
		}
		for i := range records.Items {
			record := &records.Items[i]
			release.Add(record.Labels, helm.Revision{
				CreatedAt: record.CreationTimestamp.Time, WrittenAt: LastWrite(record),
				Object: KeyOf(kind, record).Source, Version: record.ResourceVersion,
			})
		}
	}
	return release, nil
}

// releaseIndex finds the records of a Helm release in the cache.
const releaseIndex = "release"

func recordedRelease(object any) ([]string, error) {
	if record, ok := object.(*entry); ok {
		if id := helm.ReleaseOfRecord(record.Namespace, record.labels); id != (helm.ID{}) {
			return []string{id.String()}, nil
		}
	}
	return nil, nil
}

// List implements client.Reader for the lists that Release and InNamespace make.
func (r *cacheReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	records, ok := list.(*metav1.PartialObjectMetadataList)
	listOptions := (&client.ListOptions{}).ApplyOptions(options)
	if !ok || listOptions.Namespace == "" {
		return errors.New("list the cache of sources: it lists metadata within one namespace alone")
	}
	kind := v1alpha1.SourceKind(strings.TrimSuffix(records.Kind, "List"))
	indexers, err := r.synced(ctx, kind)
	if err != nil {
		return err
	}
	index := toolscache.NamespaceIndex
	value := listOptions.Namespace
	if listOptions.LabelSelector != nil {
		id := helm.ID{Namespace: listOptions.Namespace}
		id.Name, _ = listOptions.LabelSelector.RequiresExactMatch("name")
		index = releaseIndex
		value = id.String()
	} else if err := r.indexNamespaces(kind); err != nil {
		return err
	}
	for _, indexer := range indexers {
		found, err := indexer.ByIndex(index, value)
		if err != nil {
			return fmt.Errorf("read the cache of sources of kind %s: %w", kind, err)
		}
		for _, record := range found {
			records.Items = append(records.Items, metav1.PartialObjectMetadata{ObjectMeta: record.(*entry).metadata()})
		}
	}
	return nil
}

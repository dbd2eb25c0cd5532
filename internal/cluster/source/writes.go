package source

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// WritesOf returns the timestamps that the managedFields of a source hold, for the source and for some of its keys.
func WritesOf(metadata *metav1.PartialObjectMetadata, keys []string) sourcerecord.Writes {
	writes := sourcerecord.Writes{
		CreatedAt: metadata.CreationTimestamp.Time, Last: LastWrite(metadata), Timestamped: HasWriteTimestamp(metadata),
		ByKey: map[string]time.Time{},
	}
	for _, key := range keys {
		var narrowed metav1.PartialObjectMetadata
		narrowed.CreationTimestamp = metadata.CreationTimestamp
		narrowed.ManagedFields = possibleOwners(metadata, key)
		if len(narrowed.ManagedFields) > 0 {
			writes.ByKey[key] = LastWrite(&narrowed)
		}
	}
	return writes
}

// MayBeImmutable reports whether a field manager may have set the field immutable of a source.
func MayBeImmutable(metadata *metav1.PartialObjectMetadata) bool {
	return len(possibleOwners(metadata, "immutable")) > 0
}

// MayHaveLostKey reports whether no field manager owns one of the keys that a source had. The removal of a key leaves no timestamp.
func MayHaveLostKey(metadata *metav1.PartialObjectMetadata, had sourcerecord.Keys) bool {
	return slices.ContainsFunc(had, func(key sourcerecord.KeyRecord) bool {
		return key.Digest != nil && len(possibleOwners(metadata, key.Name)) == 0
	})
}

// mergingWriters are the beginnings of the names of Argo CD's field manager, and of those that apply with Flux's library.
var mergingWriters = []string{"argocd-controller", "kustomize-controller", "flux", "timoni", "pulumi-kubernetes"}

// WriterWithOldTimestamp names an owner of content whose timestamp may be older than its values, and is empty if there is none. Flux, Argo
// CD and kubectl apply --server-side merge the entries of kubectl into their own. If their apply then changes no value, the later time is
// lost. kubectl does so only for an object that it has applied client-side before.
func WriterWithOldTimestamp(metadata *metav1.PartialObjectMetadata) string {
	_, appliedClientSide := metadata.Annotations[corev1.LastAppliedConfigAnnotation]
	for _, entry := range metadata.ManagedFields {
		migrated := entry.Manager == "kubectl" && appliedClientSide
		merges := migrated || slices.ContainsFunc(mergingWriters, func(name string) bool { return strings.HasPrefix(entry.Manager, name) })
		if merges && entry.Operation == metav1.ManagedFieldsOperationApply && ownsContent(entry.FieldsV1) {
			return entry.Manager
		}
	}
	return ""
}

// possibleOwners returns the field managers that may own a field or key of some name.
func possibleOwners(metadata *metav1.PartialObjectMetadata, name string) []metav1.ManagedFieldsEntry {
	return slices.DeleteFunc(slices.Clone(metadata.ManagedFields), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.FieldsV1 != nil && !strings.Contains(entry.FieldsV1.GetRawString(), `"f:`+name+`"`)
	})
}

package source

import (
	"slices"
	"strings"
	"time"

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

// possibleOwners returns the field managers that may own a field or key of some name.
func possibleOwners(metadata *metav1.PartialObjectMetadata, name string) []metav1.ManagedFieldsEntry {
	return slices.DeleteFunc(slices.Clone(metadata.ManagedFields), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.FieldsV1 != nil && !strings.Contains(entry.FieldsV1.GetRawString(), `"f:`+name+`"`)
	})
}

package webhooks

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"github.com/kick-dev/kick/internal/cluster/workload"
)

// restoreFieldManagers gives the fields under a path back to their field managers. Before admission, the API server makes the client of
// the update the owner of the stamp. Flux removes the fields that kubectl owns, which would restart the workload.
func restoreFieldManagers(path []string, old, updated []metav1.ManagedFieldsEntry) ([]metav1.ManagedFieldsEntry, error) {
	under := fieldpath.NewSet(workload.ManagedPath(path))
	var restored []metav1.ManagedFieldsEntry
	for _, entry := range slices.Concat(old, updated) {
		if managerIn(restored, entry).FieldsV1 != nil {
			continue
		}
		before := fieldsOf(managerIn(old, entry))
		after := fieldsOf(managerIn(updated, entry))
		owned := after.RecursiveDifference(under).Union(before.Difference(before.RecursiveDifference(under)))
		if owned.Empty() {
			continue
		}
		text, err := owned.ToJSON()
		if err != nil {
			return nil, fmt.Errorf("encode the fields of manager %s: %w", entry.Manager, err)
		}
		if at := managerIn(updated, entry).Time; at != nil {
			entry.Time = at
		}
		entry.FieldsV1 = metav1.NewFieldsV1(string(text))
		restored = append(restored, entry)
	}
	return restored, nil
}

// managerIn finds the entry of the same field manager, the zero entry if there is none.
func managerIn(entries []metav1.ManagedFieldsEntry, wanted metav1.ManagedFieldsEntry) metav1.ManagedFieldsEntry {
	for _, e := range entries {
		sameManager := e.Manager == wanted.Manager && e.Operation == wanted.Operation
		if sameManager && e.Subresource == wanted.Subresource && e.APIVersion == wanted.APIVersion {
			return e
		}
	}
	return metav1.ManagedFieldsEntry{}
}

// fieldsOf returns the fields of an entry. An unreadable entry has none.
func fieldsOf(entry metav1.ManagedFieldsEntry) *fieldpath.Set {
	fields := fieldpath.NewSet()
	if entry.FieldsV1 == nil || fields.FromJSON(strings.NewReader(entry.FieldsV1.GetRawString())) != nil {
		return fieldpath.NewSet()
	}
	return fields
}

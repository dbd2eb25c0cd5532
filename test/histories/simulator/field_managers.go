package simulator

import (
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/test/internal/must"
)

// FirstManager creates each source, and labeler writes only metadata.
const FirstManager, labeler = "editor", "labeler"

// Appliers use server-side apply, and take over the fields of kubectl. The plugin knows that of only one of them.
const (
	KnownApplier   = "kustomize-controller"
	UnknownApplier = "deployer"
)

// fieldManagers is what the API server records about the writers of a source.
type fieldManagers struct {
	ownerOf map[string]string
	// wroteAt has whole seconds.
	wroteAt map[string]time.Time
}

func newFieldManagers(createdAt time.Time) fieldManagers {
	return fieldManagers{map[string]string{}, map[string]time.Time{FirstManager: createdAt}}
}

// noteWrite gives a manager the keys that it has added or changed. A write that only removes keys updates no timestamp.
func (f fieldManagers) noteWrite(manager string, before, after map[string]string, at time.Time) {
	maps.DeleteFunc(f.ownerOf, func(key, _ string) bool { return after[key] == "" })
	for key, value := range after {
		if before[key] != value {
			f.ownerOf[key] = manager
			f.wroteAt[manager] = at
		}
	}
	owners := slices.AppendSeq([]string{FirstManager, labeler}, maps.Values(f.ownerOf))
	maps.DeleteFunc(f.wroteAt, func(manager string, _ time.Time) bool { return !slices.Contains(owners, manager) })
}

// takeOver merges the entry of one manager into that of an applier, which keeps the timestamp of its last own write.
func (f fieldManagers) takeOver(from, applier string, appliedAt time.Time) {
	for key, owner := range f.ownerOf {
		if owner == from {
			f.ownerOf[key] = applier
		}
	}
	delete(f.wroteAt, from)
	f.wroteAt[applier] = appliedAt
}

// Written returns the latest timestamp of the managers that own content.
func (f fieldManagers) Written() (last time.Time) {
	for manager, at := range f.wroteAt {
		if manager != labeler {
			last = Latest(last, at)
		}
	}
	return last
}

// fieldSet is a tree of fields, as managedFields has it.
type fieldSet map[string]fieldSet

func (f fieldManagers) entries(isBinary func(key string) bool) (entries []metav1.ManagedFieldsEntry) {
	for _, manager := range slices.Sorted(maps.Keys(f.wroteAt)) {
		owned := fieldSet{"f:data": {}, "f:binaryData": {}}
		for key, owner := range f.ownerOf {
			if owner == manager && isBinary(key) {
				owned["f:binaryData"]["f:"+key] = fieldSet{}
			} else if owner == manager {
				owned["f:data"]["f:"+key] = fieldSet{}
			}
		}
		switch manager {
		case FirstManager:
			owned["f:data"]["."] = fieldSet{}
		case labeler:
			owned["f:metadata"] = fieldSet{"f:annotations": {"f:seen": {}}}
		}
		maps.DeleteFunc(owned, func(_ string, fields fieldSet) bool { return len(fields) == 0 })
		operation := metav1.ManagedFieldsOperationUpdate
		if manager == KnownApplier || manager == UnknownApplier {
			operation = metav1.ManagedFieldsOperationApply
		}
		entries = append(entries, metav1.ManagedFieldsEntry{
			Manager: manager, Operation: operation, Time: new(InSeconds(f.wroteAt[manager])),
			FieldsV1: metav1.NewFieldsV1(string(must.JSON(owned))),
		})
	}
	return entries
}

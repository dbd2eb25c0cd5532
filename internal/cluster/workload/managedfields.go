package workload

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

// stampField is the key of the restartedAt annotation in managedFields.
const stampField = `"f:` + v1alpha1.RestartedAtAnnotation + `"`

// ownsField reports whether a field manager owns a field. Searching the text is enough, and much cheaper than parsing it.
func ownsField(entry metav1.ManagedFieldsEntry, field string) bool {
	return entry.Subresource == "" && entry.FieldsV1 != nil && strings.Contains(entry.FieldsV1.GetRawString(), field)
}

// stampOwnedByOther reports whether a writer other than KICK has set the stamp of an object, or has it in a manifest. A chart may
// set the empty string, as the default of a value.
func stampOwnedByOther(object metav1.Object, stamp string) bool {
	inManifest := stamp != "" && strings.Contains(object.GetAnnotations()[corev1.LastAppliedConfigAnnotation], stamp)
	another := func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager != v1alpha1.FieldManager && ownsField(entry, stampField)
	}
	return inManifest || slices.ContainsFunc(object.GetManagedFields(), another)
}

func stampedAt(object metav1.Object) time.Time {
	for _, entry := range object.GetManagedFields() {
		if entry.Manager == v1alpha1.FieldManager && entry.Time != nil && ownsField(entry, stampField) {
			return entry.Time.Time
		}
	}
	return time.Time{}
}

// StampedAt returns when the API server accepted KICK's last write, zero unless KICK owns the stamp.
func (w *Workload) StampedAt() time.Time { return time.Unix(w.stampedAt, 0) }

// HasOwnStamp reports whether the template has a stamp that KICK wrote, and that no other writer owns or has in a manifest.
func (w *Workload) HasOwnStamp() bool {
	_, hasOwnFormat := ParseOwnStamp(w.Stamp())
	return hasOwnFormat && !w.stampOwnedByOther
}

// OwnRestartAt returns the time in a stamp of KICK's form, zero for none. The workload may be nil.
func (w *Workload) OwnRestartAt() time.Time {
	if w == nil {
		return time.Time{}
	}
	if at, hasOwnFormat := ParseOwnStamp(w.Stamp()); hasOwnFormat || !BuiltIn(w.Key.Kind) { // Nothing shows who wrote a Rollout's.
		return at
	}
	return time.Time{}
}

// ParseOwnStamp reads only the form of KICK's stamps: a time in UTC with a fraction of a second. It reports false for other values.
func ParseOwnStamp(value string) (time.Time, bool) {
	at, err := time.Parse(time.RFC3339Nano, value)
	return at, err == nil && at.Nanosecond() != 0 && at.UTC().Format(time.RFC3339Nano) == value
}

// Manifest returns what the workload's metadata shows of the manifest from which it is deployed. A cached workload lacks that metadata.
func (w *Workload) Manifest() gitops.Manifest {
	manifest := gitops.Manifest{Labels: w.Labels(), Annotations: w.object.GetAnnotations()}
	for _, entry := range w.object.GetManagedFields() {
		if entry.Manager != v1alpha1.FieldManager && ownsField(entry, `"f:template"`) {
			manifest.Writers = append(manifest.Writers, gitops.Writer{
				Manager: entry.Manager, ServerSideApply: entry.Operation == metav1.ManagedFieldsOperationApply,
				OwnsStamp: ownsField(entry, stampField),
			})
		}
	}
	return manifest
}

// overwrittenRecord returns the signed record of overwritten values to write with a new stamp. The record is empty if KICK has only ever
// overwritten its own stamps.
func (c *Client) overwrittenRecord(w *Workload, stamp string) (string, error) {
	if c.SigningKey == nil || !w.kind.restartField.InTemplate() {
		return "", nil
	}
	key := c.SigningKey()
	record := restartannotation.OverwrittenFrom(w.object.GetAnnotations())
	if !record.Verify(key, w.Key.String()) {
		record = restartannotation.Overwritten{}
	}
	isSet := w.Stamp() != "" || w.stampOwnedByOther
	if isSet && !w.HasOwnStamp() {
		record = record.With(w.Stamp())
	}
	return record.Sign(key, w.Key.String(), stamp)
}

// maxReleaseAttempts limits the attempts of releaseOwnership. Each write of the workload's status can reorder managedFields.
const maxReleaseAttempts = 5

// releaseOwnership removes KICK as a field manager of the stamp if that ownership could make a server-side apply conflict. The API server
// reports such a conflict before it calls the webhook. No write can set a field without owning it, so this takes a second write.
func (c *Client) releaseOwnership(ctx context.Context, stamped *Workload) (err error) {
	if !stamped.Manifest().MayConflictOnApply() {
		return nil
	}
	for range maxReleaseAttempts {
		var patch []byte
		patch, err = releaseOwnershipPatch(stamped.object.GetManagedFields())
		if patch == nil {
			return err
		}
		if err = c.Writer.Patch(ctx, stamped.EmptyObject(), client.RawPatch(types.JSONPatchType, patch),
			client.FieldOwner(v1alpha1.FieldManager)); !apierrors.IsInvalid(err) {
			return err
		}
		current, readErr := c.GetLive(ctx, stamped.Key)
		if current == nil {
			return readErr
		}
		stamped = current
	}
	return err
}

// patchOperation is one step of a JSON patch (RFC 6902).
type patchOperation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value"`
}

// releaseOwnershipPatch takes the stamp out of KICK's entry in managedFields. It is nil if KICK does not own the stamp.
func releaseOwnershipPatch(entries []metav1.ManagedFieldsEntry) ([]byte, error) {
	index := slices.IndexFunc(entries, func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager == v1alpha1.FieldManager && ownsField(entry, stampField)
	})
	if index < 0 {
		return nil, nil
	}
	owned := fieldpath.NewSet()
	if err := owned.FromJSON(strings.NewReader(entries[index].FieldsV1.GetRawString())); err != nil {
		return nil, fmt.Errorf("read KICK's managedFields: %w", err)
	}
	rest, err := owned.Difference(fieldpath.NewSet(ManagedPath(RestartedAt.Path()))).ToJSON()
	if err != nil {
		return nil, fmt.Errorf("encode KICK's managedFields: %w", err)
	}
	entry := fmt.Sprintf("/metadata/managedFields/%d", index)
	return json.Marshal([]patchOperation{
		{Op: "test", Path: entry + "/manager", Value: v1alpha1.FieldManager},
		{Op: "replace", Path: entry + "/fieldsV1", Value: json.RawMessage(rest)},
	})
}

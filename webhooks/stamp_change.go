package webhooks

import (
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/internal/cluster/workload"
)

// stampChange is a write that changes a stamp. The objects have no Go types, which would drop the fields of a newer Kubernetes.
type stampChange struct {
	old, updated unstructured.Unstructured
	field        stampField
	// stamp is the written value.
	stamp string
}

func decodeStampChange(request admission.Request, in stampField, stamp string) (*stampChange, error) {
	e := &stampChange{field: in, stamp: stamp}
	if err := errors.Join(e.old.UnmarshalJSON(request.OldObject.Raw), e.updated.UnmarshalJSON(request.Object.Raw)); err != nil {
		return nil, fmt.Errorf("decode the objects: %w", err)
	}
	return e, nil
}

// templateChanged reports whether the Pod template changes in more than the stamp. A release of a Rollout does not count, because it may leave
// Pods running that restartAt evicts at once.
func (e *stampChange) templateChanged() bool {
	if !e.field.InTemplate() {
		return false
	}
	path := e.field.Path()
	annotations := path[:len(path)-1]
	rest := func(object unstructured.Unstructured) map[string]any {
		copied := object.DeepCopy().Object
		unstructured.RemoveNestedField(copied, path...)
		if others, _, _ := unstructured.NestedMap(copied, annotations...); len(others) == 0 {
			unstructured.RemoveNestedField(copied, annotations...)
		}
		template, _, _ := unstructured.NestedMap(copied, "spec", "template")
		return template
	}
	return !reflect.DeepEqual(rest(e.old), rest(e.updated))
}

// fromManifest reports whether the stamp comes from a manifest, by server-side or client-side apply.
func (e *stampChange) fromManifest() bool {
	if slices.ContainsFunc(e.updated.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Operation == metav1.ManagedFieldsOperationApply && fieldsOf(entry).Has(workload.ManagedPath(e.field.Path()))
	}) {
		return true
	}
	manifest := runtime.RawExtension{Raw: []byte(e.updated.GetAnnotations()[corev1.LastAppliedConfigAnnotation])}
	applied, err := decodePartialWorkload(manifest, e.updated.GetKind())
	return err == nil && ptr.Equal(applied.stamp(e.field), &e.stamp)
}

var (
	// rollbackManagers matches the field managers that roll a workload back, if they do not apply.
	rollbackManagers = regexp.MustCompile(`^(kubectl|kubectl-rollout|k9s)$`)
	// driftDetectingManagers matches the field managers that would report a workload without their value as drifted for good.
	driftDetectingManagers = regexp.MustCompile(`(?i)^(argocd|terraform|hashicorp|pulumi)`)
)

// reappliesManifest reports whether the writer only repeats a manifest, and can do without its stamp. While a rollout is incomplete, an unknown
// writer may want the old Pods back.
func (e *stampChange) reappliesManifest(complete bool) bool {
	for _, entry := range e.updated.GetManagedFields() {
		if fieldsOf(entry).Has(workload.ManagedPath(e.field.Path())) {
			undoes := entry.Operation == metav1.ManagedFieldsOperationUpdate && rollbackManagers.MatchString(entry.Manager)
			deploys := complete || e.fromManifest() || strings.HasPrefix(entry.Manager, "helm") || entry.Manager == "kubectl-replace"
			return deploys && !undoes && !driftDetectingManagers.MatchString(entry.Manager)
		}
	}
	return false
}

// withoutStamp returns the written object with the old stamp and its old owners.
func (e *stampChange) withoutStamp() (*unstructured.Unstructured, error) {
	changed := e.updated.DeepCopy()
	path := e.field.Path()
	if e.field.InTemplate() {
		path = path[:len(path)-1] // The API server may have added the map of annotations for the stamp alone.
	}
	if previous, present, _ := unstructured.NestedFieldNoCopy(e.old.Object, path...); !present {
		unstructured.RemoveNestedField(changed.Object, path...)
	} else if err := unstructured.SetNestedField(changed.Object, previous, path...); err != nil {
		return nil, fmt.Errorf("restore %s: %w", e.field, err)
	}
	owners, err := restoreFieldManagers(path, e.old.GetManagedFields(), changed.GetManagedFields())
	changed.SetManagedFields(owners)
	return changed, err
}

// annotate sets an annotation of an object.
func annotate(object metav1.Object, key, value string) {
	object.SetAnnotations(labels.Merge(object.GetAnnotations(), labels.Set{key: value}))
}

// patchResponse is the response that turns the written object into the changed one.
func patchResponse(request admission.Request, changed *unstructured.Unstructured) admission.Response {
	text, err := changed.MarshalJSON()
	if err != nil {
		return admission.Errored(http.StatusInternalServerError, fmt.Errorf("encode the changed object: %w", err))
	}
	return admission.PatchResponseFromRaw(request.Object.Raw, text)
}

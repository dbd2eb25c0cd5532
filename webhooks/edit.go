package webhooks

import (
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
)

// edit is a write that changes a stamp. The objects have no Go types, which would drop the fields of a newer Kubernetes.
type edit struct {
	old, updated unstructured.Unstructured
	// annotation holds the stamp.
	annotation string
}

func decodeEdit(request admission.Request, annotation string) (*edit, error) {
	e := &edit{annotation: annotation}
	if err := errors.Join(e.old.UnmarshalJSON(request.OldObject.Raw), e.updated.UnmarshalJSON(request.Object.Raw)); err != nil {
		return nil, fmt.Errorf("decode the objects: %w", err)
	}
	return e, nil
}

// stamp is the written value.
func (e *edit) stamp() string {
	value, _, _ := unstructured.NestedString(e.updated.Object, "spec", "template", "metadata", "annotations", e.annotation)
	return value
}

// rolls reports whether the Pod template changes in more than the stamp.
func (e *edit) rolls() bool {
	rest := func(object unstructured.Unstructured) map[string]any {
		template, _, _ := unstructured.NestedMap(object.Object, "spec", "template")
		unstructured.RemoveNestedField(template, "metadata", "annotations", e.annotation)
		if others, _, _ := unstructured.NestedMap(template, "metadata", "annotations"); len(others) == 0 {
			unstructured.RemoveNestedField(template, "metadata", "annotations")
		}
		return template
	}
	return !reflect.DeepEqual(rest(e.old), rest(e.updated))
}

// declared reports whether the stamp comes from a manifest, by server-side or client-side apply.
func (e *edit) declared() bool {
	path := fieldpath.MakePathOrDie("spec", "template", "metadata", "annotations", e.annotation)
	if slices.ContainsFunc(e.updated.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Operation == metav1.ManagedFieldsOperationApply && fieldsOf(entry).Has(path)
	}) {
		return true
	}
	manifest := runtime.RawExtension{Raw: []byte(e.updated.GetAnnotations()[corev1.LastAppliedConfigAnnotation])}
	applied, err := decodeRestartable(manifest, e.updated.GetKind())
	return err == nil && applied.stamp(e.annotation) != nil && *applied.stamp(e.annotation) == e.stamp()
}

// withoutStamp returns the written object with the old Pod template and the old owners of its annotations.
func (e *edit) withoutStamp() (*unstructured.Unstructured, error) {
	changed := e.updated.DeepCopy()
	template, _, _ := unstructured.NestedFieldNoCopy(e.old.Object, "spec", "template")
	if err := unstructured.SetNestedField(changed.Object, template, "spec", "template"); err != nil {
		return nil, fmt.Errorf("restore the Pod template: %w", err)
	}
	owners, err := restoreOwners(e.old.GetManagedFields(), changed.GetManagedFields())
	changed.SetManagedFields(owners)
	return changed, err
}

// annotate sets an annotation of an object.
func annotate(object metav1.Object, key, value string) {
	object.SetAnnotations(labels.Merge(object.GetAnnotations(), labels.Set{key: value}))
}

// patched is the response that turns the written object into the changed one.
func patched(request admission.Request, changed *unstructured.Unstructured) admission.Response {
	text, err := changed.MarshalJSON()
	if err != nil {
		return admission.Errored(http.StatusInternalServerError, fmt.Errorf("encode the changed object: %w", err))
	}
	return admission.PatchResponseFromRaw(request.Object.Raw, text)
}

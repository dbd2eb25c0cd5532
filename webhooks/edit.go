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

// edit is a write that changes a stamp. The objects have no Go types, which would drop the fields of a newer Kubernetes.
type edit struct {
	old, updated unstructured.Unstructured
	place        place
	// stamp is the written value.
	stamp string
}

func decodeEdit(request admission.Request, in place, stamp string) (*edit, error) {
	e := &edit{place: in, stamp: stamp}
	if err := errors.Join(e.old.UnmarshalJSON(request.OldObject.Raw), e.updated.UnmarshalJSON(request.Object.Raw)); err != nil {
		return nil, fmt.Errorf("decode the objects: %w", err)
	}
	return e, nil
}

// rolls reports whether the Pod template changes in more than the stamp. A release of a Rollout does not count, because it may leave
// Pods running that restartAt evicts at once.
func (e *edit) rolls() bool {
	if !e.place.InTemplate() {
		return false
	}
	path := e.place.Path()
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

// declared reports whether the stamp comes from a manifest, by server-side or client-side apply.
func (e *edit) declared() bool {
	if slices.ContainsFunc(e.updated.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Operation == metav1.ManagedFieldsOperationApply && fieldsOf(entry).Has(workload.ManagedPath(e.place.Path()))
	}) {
		return true
	}
	manifest := runtime.RawExtension{Raw: []byte(e.updated.GetAnnotations()[corev1.LastAppliedConfigAnnotation])}
	applied, err := decodeRestartable(manifest, e.updated.GetKind())
	return err == nil && ptr.Equal(applied.stamp(e.place), &e.stamp)
}

var (
	// undoing matches the field managers that roll a workload back, if they do not apply.
	undoing = regexp.MustCompile(`^(kubectl|kubectl-rollout|k9s)$`)
	// comparing matches the field managers that would report a workload without their value as drifted for good.
	comparing = regexp.MustCompile(`(?i)^(argocd|terraform|hashicorp|pulumi)`)
)

// reapplies reports whether the writer only repeats a manifest, and can do without its stamp. While a rollout is incomplete, an unknown
// writer may want the old Pods back.
func (e *edit) reapplies(complete bool) bool {
	for _, entry := range e.updated.GetManagedFields() {
		if fieldsOf(entry).Has(workload.ManagedPath(e.place.Path())) {
			undoes := entry.Operation == metav1.ManagedFieldsOperationUpdate && undoing.MatchString(entry.Manager)
			deploys := complete || e.declared() || strings.HasPrefix(entry.Manager, "helm") || entry.Manager == "kubectl-replace"
			return deploys && !undoes && !comparing.MatchString(entry.Manager)
		}
	}
	return false
}

// withoutStamp returns the written object with the old stamp and its old owners.
func (e *edit) withoutStamp() (*unstructured.Unstructured, error) {
	changed, path := e.updated.DeepCopy(), e.place.Path()
	if e.place.InTemplate() {
		path = path[:len(path)-1] // The API server may have added the map of annotations for the stamp alone.
	}
	if former, present, _ := unstructured.NestedFieldNoCopy(e.old.Object, path...); !present {
		unstructured.RemoveNestedField(changed.Object, path...)
	} else if err := unstructured.SetNestedField(changed.Object, former, path...); err != nil {
		return nil, fmt.Errorf("restore %s: %w", e.place, err)
	}
	owners, err := restoreOwners(path, e.old.GetManagedFields(), changed.GetManagedFields())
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

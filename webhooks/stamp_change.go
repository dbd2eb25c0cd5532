package webhooks

import (
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/internal/cluster/registration"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// stampChange is an update that changes a stamp. The objects are unstructured, because Go types would drop the fields of a newer
// Kubernetes.
type stampChange struct {
	old, updated unstructured.Unstructured
	field        stampField
	// stamp is the new value.
	stamp string
}

func decodeStampChange(request admission.Request, field stampField, stamp string) (*stampChange, error) {
	c := &stampChange{field: field, stamp: stamp}
	if err := errors.Join(c.old.UnmarshalJSON(request.OldObject.Raw), c.updated.UnmarshalJSON(request.Object.Raw)); err != nil {
		return nil, fmt.Errorf("decode the objects: %w", err)
	}
	return c, nil
}

// templateChanged reports whether the Pod template changes in more than the stamp. A release of an Argo Rollout does not count, because
// the release may leave Pods running that restartAt evicts at once.
func (c *stampChange) templateChanged() bool {
	if !c.field.InTemplate() {
		return false
	}
	path := c.field.Path()
	annotations := path[:len(path)-1]
	// Rancher's Redeploy sets its own annotation and restartedAt in one write.
	includesButtons := c.field != workload.RestartedAt || !c.fromManifest()
	templateWithoutStamp := func(object unstructured.Unstructured) map[string]any {
		copied := object.DeepCopy().Object
		unstructured.RemoveNestedField(copied, path...)
		if includesButtons {
			for _, button := range registration.RestartButtons {
				unstructured.RemoveNestedField(copied, button.Annotation.Path()...)
			}
		}
		if others, _, _ := unstructured.NestedMap(copied, annotations...); len(others) == 0 {
			unstructured.RemoveNestedField(copied, annotations...)
		}
		template, _, _ := unstructured.NestedMap(copied, "spec", "template")
		return template
	}
	return !reflect.DeepEqual(templateWithoutStamp(c.old), templateWithoutStamp(c.updated))
}

// fromManifest reports whether the stamp comes from a manifest, by server-side or client-side apply.
func (c *stampChange) fromManifest() bool {
	if slices.ContainsFunc(c.updated.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Operation == metav1.ManagedFieldsOperationApply && fieldsOf(entry).Has(workload.ManagedPath(c.field.Path()))
	}) {
		return true
	}
	manifest := runtime.RawExtension{Raw: []byte(c.updated.GetAnnotations()[corev1.LastAppliedConfigAnnotation])}
	applied, err := decodePartialWorkload(manifest, c.updated.GetKind())
	return err == nil && ptr.Equal(applied.stamp(c.field), &c.stamp)
}

var (
	// rollbackManagers matches the field managers that roll a workload back, unless they use server-side apply.
	rollbackManagers = regexp.MustCompile(`^(kubectl|kubectl-rollout|k9s)$`)
	// driftDetectingManagers matches the field managers that would forever report drift if the workload did not have their value.
	driftDetectingManagers = regexp.MustCompile(`(?i)^(argocd|terraform|hashicorp|pulumi)`)
)

// reappliesManifest reports whether the field manager only applies a manifest again, and does not need its stamp. While a rollout is
// incomplete, an unknown field manager may want the old Pods back.
func (c *stampChange) reappliesManifest(rolloutComplete bool) bool {
	writer, known := c.writer()
	rollsBack := writer.Operation == metav1.ManagedFieldsOperationUpdate && rollbackManagers.MatchString(writer.Manager)
	deploys := rolloutComplete || c.fromManifest() || isDeployTool(writer.Manager)
	return known && deploys && !rollsBack && !driftDetectingManagers.MatchString(writer.Manager)
}

// writer returns the field manager of the new stamp.
func (c *stampChange) writer() (metav1.ManagedFieldsEntry, bool) {
	for _, entry := range c.updated.GetManagedFields() {
		if fieldsOf(entry).Has(workload.ManagedPath(c.field.Path())) {
			return entry, true
		}
	}
	return metav1.ManagedFieldsEntry{}, false
}

func isDeployTool(manager string) bool {
	return strings.HasPrefix(manager, "helm") || manager == "kubectl-replace"
}

// mayRecur reports whether the writer may write the same value again. A command or a button writes the current time instead.
func (c *stampChange) mayRecur(now time.Time) bool {
	writer, known := c.writer()
	isCommand := !known || writer.Manager == "kubectl-rollout" || isCurrentSecond(&c.stamp, now)
	return !isCommand || isDeployTool(writer.Manager)
}

// withoutStamp returns the updated object with the old stamp, and with the old field managers of the stamp.
func (c *stampChange) withoutStamp() (*unstructured.Unstructured, error) {
	changed := c.updated.DeepCopy()
	path := c.field.Path()
	if c.field.InTemplate() {
		path = path[:len(path)-1] // The API server may have added the map of annotations only for the stamp.
	}
	if previous, found, _ := unstructured.NestedFieldNoCopy(c.old.Object, path...); !found {
		unstructured.RemoveNestedField(changed.Object, path...)
	} else if err := unstructured.SetNestedField(changed.Object, previous, path...); err != nil {
		return nil, fmt.Errorf("restore %s: %w", c.field, err)
	}
	managers, err := restoreFieldManagers(path, c.old.GetManagedFields(), changed.GetManagedFields())
	changed.SetManagedFields(managers)
	return changed, err
}

// annotate sets an annotation of an object.
func annotate(object metav1.Object, key, value string) {
	object.SetAnnotations(labels.Merge(object.GetAnnotations(), labels.Set{key: value}))
}

// patchResponse returns the response that turns the object of the request into the changed object.
func patchResponse(request admission.Request, changed *unstructured.Unstructured) admission.Response {
	text, err := changed.MarshalJSON()
	if err != nil {
		return admission.Errored(http.StatusInternalServerError, fmt.Errorf("encode the changed object: %w", err))
	}
	return admission.PatchResponseFromRaw(request.Object.Raw, text)
}

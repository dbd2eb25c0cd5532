package gitops

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// KeepUnderFlux is the flag of kubectl with which a field survives the next reconcile of a Kustomization. Flux takes over the fields of
// managers named kubectl, and removes those that Git lacks.
const KeepUnderFlux = "--field-manager=flux-client-side-apply"

// fluxMergeAnnotation set to Merge makes Flux leave kubectl's fields alone.
const fluxMergeAnnotation = "kustomize.toolkit.fluxcd.io/ssa"

// ManualEdit is a change to the spec of an object that a GitOps tool may apply.
type ManualEdit struct {
	// Object is the object before the edit.
	Object metav1.Object
	// Manager is the field manager of the edit. Field is the changed field of the spec, such as suspend.
	Manager, Field string
}

// RevertWarning says which tool may undo the edit, and what to do. It is empty if no tool applies the object, or the tool makes the edit.
func (e ManualEdit) RevertWarning() string {
	labels := e.Object.GetLabels()
	annotations := e.Object.GetAnnotations()
	removesKubectlFields := !strings.EqualFold(annotations[fluxMergeAnnotation], "Merge")
	byFlux := labels[KustomizationLabel] != "" || ownsField(e.Object, kustomizeManager, "spec")
	switch {
	case slices.Contains([]string{argoManager, kustomizeManager, releaseManager}, e.Manager):
		return ""
	case ownsField(e.Object, kustomizeManager, e.Field):
		return "Flux applies this field from Git, and will undo your change; change it in Git, or run flux suspend kustomization first"
	case byFlux && removesKubectlFields && strings.HasPrefix(e.Manager, "kubectl"):
		return "Flux applies this object, and will remove a field that kubectl has set; set it in Git, or undo your change and repeat it " +
			"with " + KeepUnderFlux
	case labels[HelmReleaseLabel] != "", ownsField(e.Object, releaseManager, "spec"):
		return "a HelmRelease of Flux applies this object and may undo your change; change it in Git, or run flux suspend helmrelease first"
	case annotations[TrackingAnnotation] != "", ownsField(e.Object, argoManager, "spec"):
		return "Argo CD applies this object, and a sync may undo your change; change it in Git, or turn off the automated sync first"
	default:
		return ""
	}
}

func ownsField(object metav1.Object, manager, field string) bool {
	return slices.ContainsFunc(object.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager == manager && entry.FieldsV1 != nil && strings.Contains(entry.FieldsV1.GetRawString(), `"f:`+field+`"`)
	})
}

// LabelCommand returns the command that labels an object for good. Its labels show whether Flux applies the object.
func LabelCommand(object, namespace string, labels map[string]string, label string) string {
	command := "kubectl label " + object + " -n " + namespace + " " + label
	if labels[KustomizationLabel] != "" {
		command += " " + KeepUnderFlux
	}
	return command
}

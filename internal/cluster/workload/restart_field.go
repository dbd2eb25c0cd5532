package workload

import (
	"strings"

	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Field is where a restart time is written: the key of an annotation of the Pod template, or RestartAt.
type Field string

const (
	// RestartedAt is the annotation that `kubectl rollout restart` sets.
	RestartedAt Field = v1alpha1.RestartedAtAnnotation
	// RestartAt is the field by which an Argo Rollout restarts. An annotation under its spec.template would start a release, and beside a
	// workloadRef it can make the Rollout lose all its Pods.
	RestartAt Field = "spec.restartAt"
)

// InTemplate reports whether the field is part of the Pod template. A new value then rolls out a new revision. Otherwise the controller
// of the workload evicts the Pods.
func (f Field) InTemplate() bool { return f != RestartAt }

// Path is the path of the field in the workload's object.
func (f Field) Path() []string {
	if f.InTemplate() {
		return []string{"spec", "template", "metadata", "annotations", string(f)}
	}
	return strings.Split(string(f), ".")
}

// ManagedPath converts a path of field names to the form of managedFields.
func ManagedPath(names []string) fieldpath.Path {
	path := make(fieldpath.Path, len(names))
	for i := range names {
		path[i].FieldName = &names[i]
	}
	return path
}

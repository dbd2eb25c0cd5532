package policy

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

// Workload holds the fields of a workload that policies need. It may share memory with a cache.
type Workload struct {
	Namespace string
	Kind      v1alpha1.WorkloadKind
	Labels    labels.Set
	// Annotations belong to the workload itself. PodAnnotations belong to its Pod template.
	Annotations, PodAnnotations map[string]string
	Owners                      []metav1.OwnerReference
}

// Annotated returns the annotations that Reloader and Wave read.
func (w Workload) Annotated() toolannotation.WorkloadAnnotations {
	return toolannotation.WorkloadAnnotations{Namespace: w.Namespace, Workload: w.Annotations, PodTemplate: w.PodAnnotations}
}

// Source holds the fields of a Secret or ConfigMap that policies need.
type Source struct {
	sourceref.Source
	// Origin says how the workload refers to the source.
	Origin      sourceref.Origin
	Labels      labels.Set
	Annotations map[string]string
	// Controller is the UID of the owner that controls the source, empty for none.
	Controller types.UID
}

package policy

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
)

// Workload is a workload as policies see it. It may share memory with a cache.
type Workload struct {
	Kind   v1alpha1.WorkloadKind
	Labels labels.Set
	// Annotations are those of the workload itself. PodAnnotations are those of its Pod template.
	Annotations, PodAnnotations map[string]string
	Owners                      []metav1.OwnerReference
}

// Source is a Secret or ConfigMap as policies see it.
type Source struct {
	deps.Source
	Labels      labels.Set
	Annotations map[string]string
	// Controller is the UID of the owner that controls the source, empty for none.
	Controller types.UID
}

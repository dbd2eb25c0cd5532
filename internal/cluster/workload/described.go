package workload

import (
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/internal/core/policy"
)

// Described is the workload as policies see it.
func (w *Workload) Described() policy.Workload {
	return policy.Workload{
		Namespace: w.Key.Namespace, Kind: w.Key.Kind, Labels: w.Labels(), Owners: w.object.GetOwnerReferences(),
		Annotations: w.object.GetAnnotations(), PodAnnotations: w.TemplateAnnotations(),
	}
}

// Owner names the owner of the workload, and prefers its controller. It is empty if there is none.
func (w *Workload) Owner() (name string) {
	for _, owner := range w.object.GetOwnerReferences() {
		if name == "" || ptr.Deref(owner.Controller, false) {
			name = owner.Kind + " " + owner.Name
		}
	}
	return name
}

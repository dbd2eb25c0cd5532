package workload

import "github.com/kick-dev/kick/internal/core/policy"

// Described is the workload as policies see it.
func (w *Workload) Described() policy.Workload {
	return policy.Workload{
		Kind: w.Key.Kind, Labels: w.Labels(), Owners: w.object.GetOwnerReferences(),
		Annotations: w.object.GetAnnotations(), PodAnnotations: w.TemplateAnnotations(),
	}
}

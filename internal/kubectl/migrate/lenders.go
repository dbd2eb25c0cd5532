package migrate

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// lendsTo reports whether a Rollout runs the template of the workload.
func (w Workload) lendsTo(rollout Workload) bool {
	return rollout.Lender == w.Name && rollout.Namespace == w.Namespace && w.Kind == string(v1alpha1.Deployment)
}

// withLentTemplates gives each Rollout with a workloadRef the template that it runs, as the manager sees it.
func withLentTemplates(workloads []Workload) []Workload {
	workloads = slices.Clone(workloads)
	for i := range workloads {
		rollout := &workloads[i]
		if rollout.Lender == "" {
			continue
		}
		if j := slices.IndexFunc(workloads, func(w Workload) bool { return w.lendsTo(*rollout) }); j >= 0 {
			rollout.TemplateAnnotations, rollout.Consumes = workloads[j].TemplateAnnotations, workloads[j].Consumes
		}
	}
	return workloads
}

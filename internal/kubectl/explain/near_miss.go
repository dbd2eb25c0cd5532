package explain

import (
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/internal/core/policy"
)

// NearMiss says why a policy does not select a workload that its author may have meant.
type NearMiss struct{ Why, ToDo string }

// NearMissesOf looks at the policies of an unmanaged workload's namespace.
func NearMissesOf(policies []policy.Policy, workload policy.Workload, podLabels labels.Set) (misses []NearMiss) {
	withPodLabels := workload
	withPodLabels.Labels = labels.Merge(workload.Labels, podLabels)
	for _, p := range policies {
		switch {
		case p.MatchesKindAndLabels(workload) && p.HonorsAnnotations():
			misses = append(misses, NearMiss{
				Why: p.DisplayName() + " follows the annotations of other tools, " +
					"but no annotation enables this workload, or one disables it",
				ToDo: `to have KICK restart the workload, enable it with the tool's annotation, such as reloader.stakater.com/auto: "true"`,
			})
		case !p.MatchesKindAndLabels(workload) && p.MatchesKindAndLabels(withPodLabels):
			misses = append(misses, NearMiss{
				Why: "the workloadSelector of " + p.DisplayName() + " matches the labels of the Pods, " +
					"but KICK checks the workload's own labels",
				ToDo: "to have KICK restart the workload, add the selector's labels to its metadata.labels, or change the selector",
			})
		}
	}
	return misses
}

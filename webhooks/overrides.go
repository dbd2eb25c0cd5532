package webhooks

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

// overrides warns of the settings that a policy loses to other policies of a namespace, and of those that they lose to it.
func overrides(own policy.Policy, others []policy.Policy, workloads []*workload.Workload, now time.Time) (warnings []string) {
	unselected := func(w *workload.Workload) bool { return !own.SelectsWorkload(w.Described()) }
	selected := slices.DeleteFunc(slices.Clone(workloads), unselected)
	for _, other := range others {
		i := slices.IndexFunc(selected, func(w *workload.Workload) bool { return other.SelectsWorkload(w.Described()) })
		if i < 0 {
			continue
		}
		name, shared := other.Title(), selected[i].Described()
		if own.Cluster && !other.Cluster {
			name += " in namespace " + selected[i].Key.Namespace
		}
		for _, lost := range other.Overrides(own, shared, now) {
			warnings = append(warnings, fmt.Sprintf("spec.%s: %s has no effect where %s applies too, unless you set it there as well",
				lost.Field, lost.Value, name))
		}
		for _, lost := range own.Overrides(other, shared, now) {
			value := "the default"
			if lost.Field == "guard" {
				value = strings.Replace(string(cmp.Or(own.Guard, v1alpha1.GuardEnforce)), "Enforce", "Enforce, the default,", 1)
			}
			warnings = append(warnings, fmt.Sprintf("spec.%s: %s overrides %s of %s; to keep %[3]s, set it in this policy too",
				lost.Field, value, lost.Value, name))
		}
	}
	return warnings
}

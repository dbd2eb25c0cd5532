package policywarning

import (
	"context"
	"fmt"
	"slices"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

// unmanagedTemplateUsers names the workloads of a namespace that no policy manages, although the checked policy selects the referenced
// Deployment whose Pod template they run.
func unmanagedTemplateUsers(ctx context.Context, resolver *facts.Resolver, checked policy.Policy, workloads []*workload.Workload) []string {
	byKey := make(map[workload.Key]*workload.Workload, len(workloads))
	for _, w := range workloads {
		byKey[w.Key] = w
	}
	var unmanaged []string
	for _, w := range workloads {
		referenced, has := w.ReferencedWorkload()
		if !has || byKey[referenced] == nil {
			continue
		}
		if !checked.SelectsWorkload(byKey[referenced].ForPolicy()) || checked.SelectsWorkload(w.ForPolicy()) {
			continue
		}
		others, err := resolver.Policies(ctx, referenced.Namespace)
		others = slices.DeleteFunc(others, func(other policy.Policy) bool { return other.Name == checked.Name })
		if err == nil && !policy.EffectiveFor(others, w.ForPolicy()).Managed() {
			unmanaged = append(unmanaged, fmt.Sprintf("%s (for %s)", w.Key.ID(), referenced.ID()))
		}
	}
	return unmanaged
}

package runner

import (
	"context"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// In serves the PodDisruptionBudget of the simulator, if there is one. The budget selects all Pods and lets one be unavailable.
func (c *Cluster) In(context.Context, string) ([]disruption.Budget, error) {
	if !c.HasPDB {
		return nil, nil
	}
	expected, ready := c.countPods()
	selector := labels.Everything()
	if c.RoleBudget {
		selector = labels.SelectorFromSet(labels.Set{simulator.RoleLabel: "member"})
	}
	return []disruption.Budget{{Name: "all", Selector: selector, Expected: expected, Healthy: ready, Desired: expected - 1}}, nil
}

func (c *Cluster) countPods() (expected, ready int) {
	for _, w := range c.Workloads {
		expected += int(w.Spec.Replicas)
		for _, p := range w.Live() {
			if p.Ready {
				ready++
			}
		}
	}
	return expected, ready
}

package histories

import (
	"context"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/internal/core/disruption"
)

// In serves the PodDisruptionBudget of the model, if there is one. The budget selects all Pods and lets one be unavailable.
func (c *kickCluster) In(context.Context, string) ([]disruption.Budget, error) {
	if !c.hasPDB {
		return nil, nil
	}
	expected, ready := c.countPods()
	return []disruption.Budget{{Name: "all", Selector: labels.Everything(), Expected: expected, Healthy: ready, Desired: expected - 1}}, nil
}

func (c *kickCluster) countPods() (expected, ready int) {
	for _, w := range c.workloads {
		expected += int(w.spec.replicas)
		for _, p := range w.live() {
			if p.ready {
				ready++
			}
		}
	}
	return expected, ready
}

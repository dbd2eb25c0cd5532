//go:build cluster

package rollouts

import (
	"testing"

	. "github.com/onsi/gomega"
)

func TestArgoReplacesTheReferencedDeploymentOnlyIfItHasAllPods(t *testing.T) {
	t.Parallel()
	for name, own := range map[string]int32{"Pods of the Deployment": 2, "a second Rollout": 0} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t)
			d := s.deployment("base", "db")
			d.Spec.Replicas = new(own)
			s.create(d)
			s.serving(d, int(own))
			s.running(withWorkloadRef(d))
			if own == 0 {
				second := withWorkloadRef(d)
				second.SetName("worker")
				s.create(second)
			}
			s.adopt(s.policy())
			s.Expect(s.waitFails("deployment/base")).To(ContainSubstring("cannot wait for deployment/base"))
		})
	}
}

//go:build cluster

package rollouts

import (
	"context"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/kick-dev/kick/test/internal/argo"
	"github.com/kick-dev/kick/test/testbed"
)

// managers are the process ids of KICK's replicas.
func (s *scenario) managers() (ids []int) {
	s.t.Helper()
	processes, err := bed.Pods(kickNamespace, "")
	s.Expect(err).NotTo(HaveOccurred())
	for _, process := range processes {
		ids = append(ids, process.PID)
	}
	return ids
}

func (s *scenario) kubectl(arguments ...string) {
	s.t.Helper()
	s.Expect(bed.Kubectl(s.t.Context(), arguments...)).Error().NotTo(HaveOccurred())
}

func TestArgoMayBeAbsentComeLaterAndGo(t *testing.T) {
	s := newSerialScenario(t)
	controller := bed.Component(testbed.ArgoRollouts)
	uninstall := func() {
		controller.Stop()
		s.kubectl("delete", "crd", "rollouts.argoproj.io")
	}
	install := func() {
		ctx := context.WithoutCancel(t.Context())
		s.Expect(bed.InstallCRDs(ctx, filepath.Join(bed.Binaries().ArgoRolloutsCRDs, "rollout-crd.yaml"))).To(Succeed())
		s.Expect(controller.Start(ctx)).To(Succeed())
	}
	ready := func() {
		s.kubectl("wait", "--namespace", kickNamespace, "--for=condition=Ready", "pods", "--all", "--timeout", pollTimeout.String())
	}
	t.Cleanup(install)

	uninstall()
	s.kubectl("delete", "--namespace", kickNamespace, "pods", "--all")
	s.Eventually(s.managers).Should(HaveLen(2))
	ready()
	managers := s.managers()
	s.create(s.policy())
	s.barrier()

	install()
	r := argo.Like(s.deployment("web", "db"), 2)
	old := s.running(r)
	s.rewrite("db") // KICK may not know the kind yet.
	s.restartsOnce(r, old)

	uninstall()
	s.barrier()
	ready()
	s.Expect(s.managers()).To(ConsistOf(managers), "no replica was restarted")
}

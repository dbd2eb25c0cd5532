package histories

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

func TestAnIgnoredSourceThatLacksARequiredKeyBlocksTheRestart(t *testing.T) {
	s := recreating(t).withDefaults()
	s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark + "-1"})
	s.c.Relabel(simulator.DB, map[string]string{policy.IgnoreLabel: "true"})
	s.c.Advance(time.Minute)
	s.runSinglePod(1)
	s.renameKey()
	s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark + "-2"})
	s.c.Advance(time.Hour)
	s.expectStalled(v1alpha1.ReasonMissingSource, "the key a of secret/db")
	s.rotate("1")
	s.c.Advance(2 * time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func (s *scenario) underPodSecurity() *scenario {
	s.c.Put(&corev1.Namespace{Name: simulator.Namespace})
	s.withDefaults().withLeader()
	s.c.EnforcePodSecurity(simulator.Namespace, true)
	s.rotate("2")
	s.c.Advance(time.Hour)
	return s
}

func TestARestartWaitsWhileTheNamespaceWouldRefuseItsPods(t *testing.T) {
	for kind, create := range map[string]func(*testing.T) *scenario{
		"Recreate":    recreating,
		"StatefulSet": func(t *testing.T) *scenario { return newScenario(t, v1alpha1.StatefulSet, 1) },
		"DaemonSet":   func(t *testing.T) *scenario { return newScenario(t, v1alpha1.DaemonSet, 1) },
	} {
		for name, wayOut := range map[string]func(*scenario){
			"a lower level": func(s *scenario) { s.c.EnforcePodSecurity(simulator.Namespace, false) },
			"an override": func(s *scenario) {
				s.askForOverride()
				s.c.Trace.Blocks = nil // The judge knows no override that a policy accepts.
			},
		} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				s := create(t).underPodSecurity()
				s.expectRestarts(0)
				s.expectStalled(v1alpha1.ReasonPodSecurity, "allowPrivilegeEscalation")
				wayOut(s)
				s.expectOneRestartFixes()
			})
		}
	}
}

func TestPodSecurityDoesNotBlockARestartThatKeepsAllPods(t *testing.T) {
	newScenario(t, v1alpha1.Deployment, 1).underPodSecurity().expectRestarts(1)
}

func TestNobodyIsToldToDeletePodsThatTheNamespaceWouldRefuse(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.OnDelete = true })
	s.underPodSecurity().expectRestarts(0)
	for _, editor := range []bool{false, true} {
		output := runner.Terminal{Cluster: s.c, Editor: editor}.Run("explain statefulset/web")
		if !strings.Contains(output, v1alpha1.ReasonPodSecurity) || strings.Contains(output, "kubectl delete") {
			t.Errorf("explain prints:\n%s", output)
		}
	}
}

func TestNobodyIsToldToResumeADeploymentWhoseNextPodsTheNamespaceMayRefuse(t *testing.T) {
	s := recreating(t).underPodSecurity()
	s.w.PauseRollouts()
	for _, next := range []func(){s.w.DeployNextImage, func() { s.c.Advance(time.Minute) }} {
		next()
		output := runner.Terminal{Cluster: s.c}.Run("explain deployment/web")
		if !strings.Contains(output, "may refuse the new Pods") || strings.Contains(output, "rollout resume") {
			t.Errorf("explain prints:\n%s", output)
		}
	}
	s.c.EnforcePodSecurity(simulator.Namespace, false)
	if output := (runner.Terminal{Cluster: s.c}).Run("explain deployment/web"); !strings.Contains(output, "rollout resume") {
		t.Errorf("at a lower level, explain prints:\n%s", output)
	}
}

func TestPodSecurityStillBlocksADaemonSetWhoseOnlyNodeDies(t *testing.T) {
	s := newScenario(t, v1alpha1.DaemonSet, 1)
	s.w.ScaleTo(1)
	s.c.Advance(10 * time.Minute)
	s.underPodSecurity()
	s.w.LoseNode(s.w.NodeFor(0))
	s.c.Advance(10 * time.Minute)
	s.expectRestarts(0)
	s.c.EnforcePodSecurity(simulator.Namespace, false)
	s.c.Advance(10 * time.Minute)
	s.expectRestarts(1)
}

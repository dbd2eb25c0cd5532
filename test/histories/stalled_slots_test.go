package histories

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// crashingTenant lets as many rollouts of another namespace begin to crash as the limit of a cluster policy allows.
func crashingTenant(t *testing.T, limit int32, selector metav1.LabelSelector) *scenario {
	s := newScenario(t, v1alpha1.Deployment, 1)
	for _, name := range []string{simulator.Namespace, "tenant"} {
		s.c.Put(&corev1.Namespace{Name: name, Labels: map[string]string{"team": name}})
	}
	s.c.Write(simulator.CopyIn("tenant", simulator.DB), map[string]string{"a": simulator.ContentMark})
	s.c.Advance(time.Minute)
	for i := range limit {
		s.c.Create(v1alpha1.Deployment, simulator.Qualified(fmt.Sprint("web", i), "tenant"), simulator.WorkloadSpec{Replicas: 1}, simulator.FastTiming)
	}
	s.c.EditPolicy(simulator.Qualified("all", "tenant"), withoutCanary)
	s.c.SetClusterPolicy("rule", v1alpha1.ClusterKickPolicySpec{NamespaceSelector: selector, Restart: v1alpha1.Restart{MaxConcurrent: &limit}})
	s.startLeader()
	s.c.Advance(time.Minute)
	s.c.Write(simulator.CopyIn("tenant", simulator.DB), map[string]string{"a": simulator.ContentMark + string(simulator.Crashes)})
	s.c.Advance(10 * time.Second)
	return s
}

func TestTheLimitOfAClusterPolicyKeepsAReserveForItsOtherNamespaces(t *testing.T) {
	s := crashingTenant(t, 10, metav1.LabelSelector{})
	s.expectRestarts(8)
	s.rotate("2")
	s.c.Advance(30 * time.Second)
	s.expectFresh()
}

func TestTheOnlyNamespaceOfAClusterPolicyGetsItsWholeLimit(t *testing.T) {
	crashingTenant(t, 10, metav1.LabelSelector{MatchLabels: map[string]string{"team": "tenant"}}).expectRestarts(10)
}

func TestAWaitingRestartLearnsThatTheRestartsWithTheSlotsHaveStalled(t *testing.T) {
	s := crashingTenant(t, 3, metav1.LabelSelector{})
	s.rotate("2")
	s.c.Advance(3 * time.Minute)
	s.expectRestarts(3)
	const want = "all stalled; a cluster administrator can raise spec.restart.maxConcurrent of ClusterKickPolicy rule"
	if got := s.c.DescribeRequest(s.w); !strings.Contains(got, want) || strings.Contains(got, "tenant") {
		t.Error(got)
	}
	s.c.SetClusterPolicy("rule", v1alpha1.ClusterKickPolicySpec{Restart: v1alpha1.Restart{MaxConcurrent: new(int32(4))}})
	s.c.Advance(30 * time.Second)
	s.expectFresh()
}

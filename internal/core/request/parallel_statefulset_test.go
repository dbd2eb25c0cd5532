package request_test

import (
	"testing"

	"k8s.io/apimachinery/pkg/util/version"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestAnExhaustedBudgetBlocksAParallelStatefulSetUntilTheServerObeysMaxUnavailable(t *testing.T) {
	f := newFixture(t)
	f.facts.Rollout = rollout.State{
		Replicas: 3, Missing: 1, Available: true, OnlyMissingPods: true, ParallelPods: true, GatedMinAvailable: 2,
		Progress: rollout.Progress{Updated: 3, Available: 2},
	}
	ready := disruption.Pod{OfWorkload: true, Ready: true}
	budget := disruption.Budget{Name: "db", Expected: 3, Healthy: 2, Desired: 2, Pods: []disruption.Pod{{OfWorkload: true}, ready, ready}}
	f.facts.Budgets = assess.Budgets{Matching: []disruption.Budget{budget}, PodsListed: true}
	for _, server := range []*version.Version{nil, version.MajorMinor(1, 36)} {
		f.facts.Budgets.ServerVersion = server
		if f.decide(); f.reason() != v1alpha1.ReasonDisruptionBudget {
			t.Fatalf("on %s: %s", server, f.reason())
		}
	}
	f.facts.Budgets.ServerVersion = version.MajorMinor(1, 37)
	f.kick()
}

package canary

import (
	"fmt"
	"runtime"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// A canary ranks all consumers several times in one reconcile, so this garbage sets the manager's peak memory.
func TestARankingLeavesLittleGarbage(t *testing.T) {
	const consumers, maxBytes = 3000, 1200
	earlier := []v1alpha1.SourceChange{{Kind: bundle.Kind, Name: bundle.Name, ChangedAt: metav1.NewMicroTime(minute(1))}}
	var shared SourceConsumers
	for i := range consumers {
		shared.Consumers = append(shared.Consumers, Consumer{
			Kind: v1alpha1.Deployment, Name: fmt.Sprintf("web%04d", i), ChangedAt: sharedChangeAt,
			Policy:  policy.Effective{Policies: []policy.Policy{{Canaries: 1}}},
			Rollout: rollout.State{Replicas: 1, Available: true},
			Request: &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{CurrentRollout: &v1alpha1.Rollout{Covers: earlier}}},
		})
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	assignment := assignAmong(shared, shared.Consumers[consumers-1])
	runtime.ReadMemStats(&after)
	if got := namesOf(assignment.WaitsFor); len(got) != 1 || got[0] != "web0000" {
		t.Fatalf("the workload waits for %v, want web0000", got)
	}
	if each := (after.TotalAlloc - before.TotalAlloc) / consumers; each > maxBytes {
		t.Errorf("a ranking allocates %d bytes for each consumer, want at most %d", each, maxBytes)
	}
}

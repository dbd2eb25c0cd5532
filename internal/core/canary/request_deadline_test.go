package canary

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

func TestOnlyADefaultCanaryHasADeadlineForItsRequest(t *testing.T) {
	changedAt := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	earlier := changedAt.Add(-time.Hour)
	later := changedAt.Add(time.Hour)
	for name, tc := range map[string]struct {
		canaries          *int32
		labelled          bool
		leaderSince, want time.Time
	}{
		"by default":         {leaderSince: earlier, want: changedAt.Add(requestCreationTime)},
		"under a new leader": {leaderSince: later, want: later.Add(requestCreationTime)},
		"in the plugin":      {},
		"with the label":     {leaderSince: earlier, labelled: true},
		"with canary: 1":     {leaderSince: earlier, canaries: new(int32(1))},
	} {
		p, _ := policy.Parse(&v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{Restart: v1alpha1.Restart{Canary: tc.canaries}}})
		consumer := Consumer{HasCanaryLabel: tc.labelled}
		if got := consumer.RequestDeadline(policy.Effective{Policies: []policy.Policy{p}}, changedAt, tc.leaderSince); !got.Equal(tc.want) {
			t.Errorf("%s: %v, want %v", name, got, tc.want)
		}
	}
}

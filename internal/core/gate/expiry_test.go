package gate

import (
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

func TestExpiryBypassesOnlyTheScheduleOfItsOwnPolicy(t *testing.T) {
	monday := time.Date(2026, time.August, 3, 12, 0, 0, 0, time.UTC)
	saturdays := func(name string, expiry time.Duration) policy.Policy {
		parsed, _ := policy.Parse(&v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{
			Schedule: v1alpha1.Schedule{Windows: []v1alpha1.Window{{Kind: v1alpha1.WindowAllow, Cron: "0 0 * * 6", Duration: "2h"}}},
		}})
		parsed.Name = name
		parsed.Expiry = expiry
		return parsed
	}
	const day = 24 * time.Hour
	for name, tc := range map[string]struct {
		a, b    time.Duration
		opensAt string
		holders []string
	}{
		"both are bypassed now":       {2 * day, 3 * day, "", nil},
		"a bypass that opens nothing": {day, 0, "2026-08-08T00:00:00Z", []string{"KickPolicy/a", "KickPolicy/b"}},
		"one never does":              {3 * day, 0, "2026-08-08T00:00:00Z", []string{"KickPolicy/b"}},
		"the later waiver opens":      {day, time.Hour, "2026-08-05T11:00:00Z", []string{"KickPolicy/a", "KickPolicy/b"}},
	} {
		effective := policy.Effective{Policies: []policy.Policy{saturdays("a", tc.a), saturdays("b", tc.b)}}
		block := Evaluate(Input{Policy: effective, Now: monday, CertificateExpiresAt: monday.Add(2 * day)})
		if block == nil {
			block = &Block{}
		}
		if block.OpensAt != tc.opensAt || !slices.Equal(block.Policies, tc.holders) {
			t.Errorf("%s: %+v", name, block)
		}
	}
}

package gate_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/policy"
)

func TestAFreezeIsNamedAndEndsByItselfHoweverLongItIs(t *testing.T) {
	for until, end := range map[string]string{"2026-08-06": "2026-08-07T00:00:00Z", "2028-01-04": "2028-01-05T00:00:00Z"} {
		frozen := policyOf("a", false, v1alpha1.Window{Kind: v1alpha1.WindowDeny, From: "2026-08-01", Until: until})
		block := gate.Evaluate(gate.Input{Policy: policy.Effective{Policies: []policy.Policy{frozen}}, Now: noon})
		if block == nil || block.RecheckAt.Format(time.RFC3339) != end || !strings.Contains(block.Message, "a is frozen until the end of "+until) {
			t.Errorf("until %s: %+v", until, block)
		}
	}
}

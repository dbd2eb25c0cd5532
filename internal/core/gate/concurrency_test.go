package gate_test

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/policy"
)

func claimUnder(namespace string, p policy.Policy, override bool, budgets ...disruption.Budget) gate.ConcurrencyClaim {
	return gate.NewConcurrencyClaim(namespace, effective(p), budgets, override)
}

func TestWhichConcurrencyLimitIsReached(t *testing.T) {
	budget := disruption.Budget{Name: "web"}
	unlimited := claimUnder("shop", policy.Policy{Name: "p"}, false)
	two := claimUnder("shop", policy.Policy{Name: "p", MaxConcurrent: 2}, false)
	underBudget := claimUnder("shop", policy.Policy{Name: "p"}, false, budget)
	asCanary := func(namespace, sharedBy string) gate.ConcurrencyClaim {
		return gate.ConcurrencyClaim{Namespace: namespace}.WithCanaryLimits([]canary.Role{{NotStarted: 1, SharedBy: sharedBy}})
	}
	for name, tc := range map[string]struct {
		running     gate.ConcurrencyClaim
		count       int
		next        gate.ConcurrencyClaim
		cluster     int
		wantInWords string
	}{
		"no limit":                     {unlimited, 3, unlimited, 0, ""},
		"below the policy's limit":     {two, 1, two, 0, ""},
		"at the policy's limit":        {two, 2, two, 0, "maxConcurrent of policy p"},
		"below the cluster's limit":    {unlimited, 2, unlimited, 3, ""},
		"at the cluster's limit":       {unlimited, 3, unlimited, 3, "cluster-wide concurrency limit of 3"},
		"under one budget":             {underBudget, 1, underBudget, 0, "the PodDisruptionBudget web"},
		"an override ignores a budget": {underBudget, 1, claimUnder("shop", policy.Policy{}, true, budget), 0, ""},
		"a policy ignores a budget":    {underBudget, 1, claimUnder("shop", policy.Policy{IgnoresBudgets: true}, false, budget), 0, ""},
		"canaries of two namespaces":   {asCanary("bank", ""), 1, asCanary("shop", ""), 0, ""},
		"canaries of a shared source":  {asCanary("bank", "all"), 1, asCanary("shop", "all"), 0, "the number of canaries"},
	} {
		var usage gate.Usage
		for range tc.count {
			usage.Add(tc.running)
		}
		if got := usage.LimitMessage(tc.next, tc.cluster); !strings.Contains(got, tc.wantInWords) || (got == "") != (tc.wantInWords == "") {
			t.Errorf("%s: %q, want %q", name, got, tc.wantInWords)
		}
		if usage.Total() != tc.count || usage.InNamespace(tc.running.Namespace) != tc.count {
			t.Errorf("%s: %d restarts are counted as %+v", name, tc.count, usage)
		}
	}
}

func TestClaimsDifferByTheirLimitsAndTheirUrgency(t *testing.T) {
	claim := claimUnder("shop", policy.Policy{MaxConcurrent: 1}, false)
	urgent := claim
	urgent.Urgent = true
	same := claimUnder("shop", policy.Policy{MaxConcurrent: 1}, false)
	if !claim.Equal(same) || claim.Equal(urgent) || claim.Equal(claimUnder("shop", policy.Policy{MaxConcurrent: 2}, false)) {
		t.Error("claims are compared wrongly")
	}
}

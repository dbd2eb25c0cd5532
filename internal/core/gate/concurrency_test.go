package gate_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/policy"
)

func claimUnder(namespace string, p policy.Policy, override bool, budgets ...disruption.Budget) gate.ConcurrencyClaim {
	return gate.NewConcurrencyClaim(namespace, effective(p), budgets, override)
}

func deployment(namespace string, n int) canary.ID {
	return canary.ID{Namespace: namespace, Kind: v1alpha1.Deployment, Name: fmt.Sprint("web", n)}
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
		usage := gate.Usage{ClusterLimit: tc.cluster}
		for n := range tc.count {
			usage.Set(deployment(tc.running.Namespace, n), tc.running, 0)
		}
		if got := usage.LimitMessage(tc.next, false); !strings.Contains(got, tc.wantInWords) || (got == "") != (tc.wantInWords == "") {
			t.Errorf("%s: %q, want %q", name, got, tc.wantInWords)
		}
		if usage.InNamespace(tc.running.Namespace) != tc.count {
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

func TestHowManyRestartsStartNextToIdleOnes(t *testing.T) {
	underClusterPolicy := policy.Policy{Name: "all", Cluster: true, MaxConcurrent: 10} // with the default deadline
	for name, tc := range map[string]struct {
		limit, idleNamespaces int
		policy                policy.Policy
		idleFor               time.Duration
		namespace             string
		want                  int
	}{
		"before the patience is over":      {limit: 10, idleNamespaces: 1, idleFor: 29 * time.Second, namespace: "shop"},
		"an equal share":                   {limit: 10, idleNamespaces: 1, idleFor: 30 * time.Second, namespace: "shop", want: 5},
		"none for the idle namespace":      {limit: 10, idleNamespaces: 1, idleFor: time.Hour, namespace: "idle0"},
		"a limit of one":                   {limit: 1, idleNamespaces: 1, idleFor: time.Hour, namespace: "shop", want: 1},
		"as many idle namespaces as slots": {limit: 10, idleNamespaces: 10, idleFor: time.Hour, namespace: "shop", want: 1},
		"a cluster policy":                 {idleNamespaces: 1, policy: underClusterPolicy, idleFor: 14 * time.Minute, namespace: "shop"},
		"after that policy's deadline":     {idleNamespaces: 1, policy: underClusterPolicy, idleFor: time.Hour, namespace: "shop", want: 5},
	} {
		usage := gate.Usage{ClusterLimit: tc.limit}
		for n := range max(tc.limit, tc.policy.MaxConcurrent) {
			namespace := fmt.Sprint("idle", n%tc.idleNamespaces)
			usage.Set(deployment(namespace, n), claimUnder(namespace, tc.policy, false), tc.idleFor)
		}
		started := 0
		for claim := claimUnder(tc.namespace, tc.policy, false); started < 100 && usage.Allows(claim); started++ {
			usage.Set(deployment(tc.namespace, 100+started), claim, 0)
		}
		if started != tc.want {
			t.Errorf("%s: %d restarts start, want %d", name, started, tc.want)
		}
	}
}

func TestTheHoldersOfALimitAreNamedAsFarAsTheReaderMayKnowThem(t *testing.T) {
	usage := gate.Usage{ClusterLimit: 2}
	for _, namespace := range []string{"shop", "bank"} {
		usage.Set(deployment(namespace, 0), gate.ConcurrencyClaim{Namespace: namespace}, 0)
	}
	for mayKnow, want := range map[bool]string{false: "deployment/web0, and by 1 restart in another namespace", true: "bank"} {
		got := usage.LimitMessage(gate.ConcurrencyClaim{Namespace: "shop"}, mayKnow)
		if !strings.Contains(got, want) || strings.Contains(got, "bank") != mayKnow {
			t.Errorf("may know other namespaces %t: %s", mayKnow, got)
		}
	}
}

func TestARestartThatEndsMakesRoom(t *testing.T) {
	usage := gate.Usage{ClusterLimit: 1}
	claim := gate.ConcurrencyClaim{Namespace: "shop"}
	usage.Set(deployment("shop", 0), claim, 0)
	usage.Remove(deployment("shop", 0))
	if !usage.Allows(claim) || usage.InNamespace("shop") != 0 {
		t.Errorf("the restart is still counted: %+v", usage)
	}
}

func TestOnlyALimitThatNamespacesShareDependsOnTime(t *testing.T) {
	for name, tc := range map[string]struct {
		cluster int
		policy  policy.Policy
		want    bool
	}{
		"no limit":                  {},
		"the limit of a KickPolicy": {policy: policy.Policy{MaxConcurrent: 1}},
		"that of a cluster policy":  {policy: policy.Policy{Cluster: true, MaxConcurrent: 1}, want: true},
		"that of the cluster":       {cluster: 1, want: true},
	} {
		usage := gate.Usage{ClusterLimit: tc.cluster}
		if got := usage.DependsOnTime(claimUnder("shop", tc.policy, false)); got != tc.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

func TestOnlyTheHoldersOfTheReachedLimitAreNamed(t *testing.T) {
	limited := func(namespace string) gate.ConcurrencyClaim {
		return claimUnder(namespace, policy.Policy{Name: "all", Cluster: true, MaxConcurrent: 1}, false)
	}
	for holder, want := range map[string]string{"shop": "held by deployment/web0", "bank": "held by 1 restart in another namespace"} {
		var usage gate.Usage
		usage.Set(deployment(holder, 0), limited(holder), 0)
		usage.Set(deployment("shop", 1), gate.ConcurrencyClaim{Namespace: "shop"}, 0)
		if got := usage.LimitMessage(limited("shop"), false); !strings.HasSuffix(got, want) {
			t.Errorf("%q, want the end %q", got, want)
		}
	}
}

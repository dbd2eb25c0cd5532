package policy

import (
	"cmp"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Scope combines the policies that apply to one workload.
type Scope struct {
	// Policies apply to the workload. They are sorted by name.
	Policies []Policy
}

// rank ranks policies. Of the policies that manage a workload, only the highest rank applies.
func (p Policy) rank() int {
	switch {
	case p.Suspended:
		return 1
	case p.DryRun:
		return 2
	default:
		return 3
	}
}

// ScopeOf returns the scope of a workload. Dry runs apply only if no active policy manages the workload.
// Suspended policies apply only if no other policy manages it; KICK then creates its requests and lets them wait. A suspended cluster
// policy always applies, or a policy within the namespace would lift it.
func ScopeOf(policies []Policy, workload Workload) Scope {
	var selected []Policy
	for _, policy := range policies {
		if policy.SelectsWorkload(workload) {
			selected = append(selected, policy.For(workload))
		}
	}
	return ranked(selected)
}

// ranked keeps the policies that apply, among those that select a workload. It modifies its argument.
func ranked(selected []Policy) Scope {
	rank := 0
	for _, policy := range selected {
		if !policy.OnlyRestrains {
			rank = max(rank, policy.rank())
		}
	}
	if rank == 0 {
		return Scope{}
	}
	selected = slices.DeleteFunc(selected, func(p Policy) bool { return p.rank() < rank && !p.stopsAll() })
	slices.SortFunc(selected, func(a, b Policy) int { return cmp.Compare(a.Name, b.Name) })
	return Scope{Policies: selected}
}

func (p Policy) stopsAll() bool { return p.Cluster && p.Suspended }

// Where returns the policies of the scope that meet a condition.
func (s Scope) Where(meets func(Policy) bool) Scope {
	var met Scope
	for _, policy := range s.Policies {
		if meets(policy) {
			met.Policies = append(met.Policies, policy)
		}
	}
	return met
}

func (s Scope) any(meets func(Policy) bool) bool { return slices.ContainsFunc(s.Policies, meets) }

// Managed reports whether any policy selects the workload.
func (s Scope) Managed() bool { return len(s.Policies) > 0 }

// Suspended reports whether a suspended policy holds the workload.
func (s Scope) Suspended() bool { return s.any(func(p Policy) bool { return p.Suspended }) }

// DryRun reports whether the workload is managed by dry runs alone.
func (s Scope) DryRun() bool { return !s.Suspended() && s.any(func(p Policy) bool { return p.DryRun }) }

// Open reports whether the schedules of all policies are open.
func (s Scope) Open(at time.Time) bool {
	return !s.any(func(p Policy) bool { return !p.Schedule.Open(at) })
}

// RespectsBudgets reports whether any policy has restarts wait for PodDisruptionBudgets.
func (s Scope) RespectsBudgets() bool { return s.any(func(p Policy) bool { return !p.IgnoresBudgets }) }

// WaitsForHelm reports whether any policy has restarts wait for Helm.
func (s Scope) WaitsForHelm() bool { return s.any(func(p Policy) bool { return !p.IgnoresHelm }) }

// AcceptsDowntime reports whether every policy that manages the workload lets a restart leave no Pod that serves.
func (s Scope) AcceptsDowntime() bool {
	return !s.any(func(p Policy) bool { return !p.AcceptsDowntime && !p.OnlyRestrains })
}

// Canaries is how many canaries may try a change at once: the smallest number that a policy asks for, zero if none asks.
func (s Scope) Canaries() (fewest int) {
	for _, policy := range s.Policies {
		if policy.Canaries > 0 {
			fewest = min(cmp.Or(fewest, policy.Canaries), policy.Canaries)
		}
	}
	return fewest
}

// CanariesToPass is how many canaries have to pass before the other workloads follow. No policy lowers a cluster policy's number.
func (s Scope) CanariesToPass() int {
	most := s.Where(func(p Policy) bool { return !p.Cluster }).Canaries()
	for _, policy := range s.Policies {
		if policy.Cluster {
			most = max(most, policy.Canaries)
		}
	}
	return most
}

// CanarySoak is the longest soak of the policies that ask for canaries. If none asks, a label makes the canary, and all policies count.
func (s Scope) CanarySoak() time.Duration {
	if s.Canaries() > 0 {
		s = s.Where(func(p Policy) bool { return p.Canaries > 0 })
	}
	return s.longest(func(p Policy) time.Duration { return p.CanarySoak })
}

// Despite returns the policies that still hold a restart with an override. Cluster is true for the override of cluster policies.
func (s Scope) Despite(override, cluster bool) Scope {
	if !override {
		return s
	}
	return s.Where(func(p Policy) bool { return p.NeedsClusterOverride && !cluster })
}

// ClusterAsksForCanaries reports whether a cluster policy asks for canaries.
func (s Scope) ClusterAsksForCanaries() bool {
	return s.any(func(p Policy) bool { return p.Cluster && p.Canaries > 0 })
}

// AdmitsSource reports whether any policy in scope admits a source.
func (s Scope) AdmitsSource(source Source) bool {
	return s.any(func(p Policy) bool { return p.AdmitsSource(source) })
}

// Trusts reports whether every policy that manages the workload takes its Pods as fresh when KICK first meets them.
func (s Scope) Trusts() bool {
	return s.Managed() && !s.any(func(p Policy) bool { return !p.Trusts && !p.OnlyRestrains })
}

// ByKey reports whether only the consumed keys of a source count: every policy that admits it says so.
func (s Scope) ByKey(source Source) bool {
	return !s.any(func(p Policy) bool { return !p.ByKey && p.AdmitsSource(source) })
}

// Quiet is the longest quiet period of the policies in scope, with the longest wait for it.
func (s Scope) Quiet() (quiet, most time.Duration) {
	for _, policy := range s.Policies {
		quiet, most = max(quiet, policy.Quiet), max(most, policy.MaxQuiet)
	}
	return quiet, most
}

// MinInterval is the longest minimum interval of the policies in scope.
func (s Scope) MinInterval() time.Duration {
	return s.longest(func(p Policy) time.Duration { return p.MinInterval })
}

// defaultRolloutDeadline applies if no policy sets a deadline.
const defaultRolloutDeadline = 15 * time.Minute

// RolloutDeadline is the longest rollout deadline of the policies in scope.
func (s Scope) RolloutDeadline() time.Duration {
	return cmp.Or(s.longest(func(p Policy) time.Duration { return p.RolloutDeadline }), defaultRolloutDeadline)
}

func (s Scope) longest(of func(Policy) time.Duration) time.Duration {
	var longest time.Duration
	for _, policy := range s.Policies {
		longest = max(longest, of(policy))
	}
	return longest
}

// Names of the policies in scope.
func (s Scope) Names() []string {
	names := make([]string, len(s.Policies))
	for i, policy := range s.Policies {
		names[i] = policy.Name
	}
	return names
}

// Providers are the GitOps tools that restarts of the workload wait for, as the policies in scope name them.
func (s Scope) Providers() []v1alpha1.GitOpsProvider {
	var providers []v1alpha1.GitOpsProvider
	for _, p := range s.Policies {
		if p.Provider != v1alpha1.ProviderNone {
			providers = append(providers, p.Provider)
		}
	}
	return providers
}

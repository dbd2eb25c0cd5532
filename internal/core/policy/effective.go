package policy

import (
	"cmp"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Effective combines the policies that apply to one workload.
type Effective struct {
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

// EffectiveFor returns the scope of a workload. Dry runs apply only if no active policy manages the workload.
// Suspended policies apply only if no other policy manages it; KICK then creates its requests and lets them wait. A suspended cluster
// policy always applies, or a policy within the namespace would lift it.
func EffectiveFor(policies []Policy, workload Workload) Effective {
	var selected []Policy
	for _, policy := range policies {
		if policy.SelectsWorkload(workload) {
			selected = append(selected, policy.For(workload))
		}
	}
	return keepHighestRank(selected)
}

// keepHighestRank keeps the policies that apply, among those that select a workload. It modifies its argument.
func keepHighestRank(selected []Policy) Effective {
	rank := 0
	for _, policy := range selected {
		if !policy.RestrictOnly {
			rank = max(rank, policy.rank())
		}
	}
	if rank == 0 {
		return Effective{}
	}
	selected = slices.DeleteFunc(selected, func(p Policy) bool { return p.rank() < rank && !p.isSuspendedClusterPolicy() })
	slices.SortFunc(selected, func(a, b Policy) int { return cmp.Compare(a.Name, b.Name) })
	return Effective{Policies: selected}
}

func (p Policy) isSuspendedClusterPolicy() bool { return p.Cluster && p.Suspended }

// Filter returns the policies of the scope that meet a condition.
func (s Effective) Filter(predicate func(Policy) bool) Effective {
	var filtered Effective
	for _, policy := range s.Policies {
		if predicate(policy) {
			filtered.Policies = append(filtered.Policies, policy)
		}
	}
	return filtered
}

func (s Effective) any(predicate func(Policy) bool) bool {
	return slices.ContainsFunc(s.Policies, predicate)
}

// Managed reports whether any policy selects the workload.
func (s Effective) Managed() bool { return len(s.Policies) > 0 }

// Suspended reports whether a suspended policy holds the workload.
func (s Effective) Suspended() bool { return s.any(func(p Policy) bool { return p.Suspended }) }

// DryRun reports whether the workload is managed by dry runs alone.
func (s Effective) DryRun() bool {
	return !s.Suspended() && s.any(func(p Policy) bool { return p.DryRun })
}

// ScheduleOpen reports whether the schedules of all policies are open.
func (s Effective) ScheduleOpen(at time.Time) bool {
	return !s.any(func(p Policy) bool { return !p.Schedule.Open(at) })
}

// RespectsBudgets reports whether any policy has restarts wait for PodDisruptionBudgets.
func (s Effective) RespectsBudgets() bool {
	return s.any(func(p Policy) bool { return !p.IgnoresBudgets })
}

// WaitsForHelm reports whether any policy has restarts wait for Helm.
func (s Effective) WaitsForHelm() bool { return s.any(func(p Policy) bool { return !p.IgnoresHelm }) }

// AcceptsDowntime reports whether every policy that manages the workload lets a restart leave no Pod that serves.
func (s Effective) AcceptsDowntime() bool {
	return !s.any(func(p Policy) bool { return !p.AcceptsDowntime && !p.RestrictOnly })
}

// Canaries is how many canaries may try a change at once: the smallest number that a policy asks for, zero if none asks.
func (s Effective) Canaries() (smallest int) {
	for _, policy := range s.Policies {
		if policy.Canaries > 0 {
			smallest = min(cmp.Or(smallest, policy.Canaries), policy.Canaries)
		}
	}
	return smallest
}

// CanariesToPass is how many canaries have to pass before the other workloads follow. No policy lowers a cluster policy's number.
func (s Effective) CanariesToPass() int {
	most := s.Filter(func(p Policy) bool { return !p.Cluster }).Canaries()
	for _, policy := range s.Policies {
		if policy.Cluster {
			most = max(most, policy.Canaries)
		}
	}
	return most
}

// CanarySoak is the longest soak of the policies that ask for canaries. If none asks, a label makes the canary, and all policies count.
func (s Effective) CanarySoak() time.Duration {
	if s.Canaries() > 0 {
		s = s.Filter(func(p Policy) bool { return p.Canaries > 0 })
	}
	return s.maxDuration(func(p Policy) time.Duration { return p.CanarySoak })
}

// AfterOverride returns the policies that still hold a restart with an override. Cluster is true for the override of cluster policies.
func (s Effective) AfterOverride(override, cluster bool) Effective {
	if !override {
		return s
	}
	return s.Filter(func(p Policy) bool { return p.NeedsClusterOverride && !cluster })
}

// ClusterRequiresCanaries reports whether a cluster policy asks for canaries.
func (s Effective) ClusterRequiresCanaries() bool {
	return s.any(func(p Policy) bool { return p.Cluster && p.Canaries > 0 })
}

// IncludesSource reports whether any policy in scope admits a source.
func (s Effective) IncludesSource(source Source) bool {
	return s.any(func(p Policy) bool { return p.IncludesSource(source) })
}

// TrustsExistingPods reports whether every policy that manages the workload takes its Pods as fresh when KICK first meets them.
func (s Effective) TrustsExistingPods() bool {
	return s.Managed() && !s.any(func(p Policy) bool { return !p.TrustsExistingPods && !p.RestrictOnly })
}

// ByKey reports whether only the consumed keys of a source count: every policy that admits it says so.
func (s Effective) ByKey(source Source) bool {
	return !s.any(func(p Policy) bool { return !p.ByKey && p.IncludesSource(source) })
}

// QuietPeriod is the longest quiet period of the policies in scope, with the longest wait for it.
func (s Effective) QuietPeriod() (quiet, most time.Duration) {
	for _, policy := range s.Policies {
		quiet = max(quiet, policy.QuietPeriod)
		most = max(most, policy.MaxQuiet)
	}
	return quiet, most
}

// MinInterval is the longest minimum interval of the policies in scope.
func (s Effective) MinInterval() time.Duration {
	return s.maxDuration(func(p Policy) time.Duration { return p.MinInterval })
}

// defaultRolloutDeadline applies if no policy sets a deadline.
const defaultRolloutDeadline = 15 * time.Minute

// RolloutDeadline is the longest rollout deadline of the policies in scope.
func (s Effective) RolloutDeadline() time.Duration {
	return cmp.Or(s.maxDuration(func(p Policy) time.Duration { return p.RolloutDeadline }), defaultRolloutDeadline)
}

func (s Effective) maxDuration(of func(Policy) time.Duration) time.Duration {
	var longest time.Duration
	for _, policy := range s.Policies {
		longest = max(longest, of(policy))
	}
	return longest
}

// Names of the policies in scope.
func (s Effective) Names() []string {
	names := make([]string, len(s.Policies))
	for i, policy := range s.Policies {
		names[i] = policy.Name
	}
	return names
}

// Providers are the GitOps tools that restarts of the workload wait for, as the policies in scope name them.
func (s Effective) Providers() []v1alpha1.GitOpsProvider {
	var providers []v1alpha1.GitOpsProvider
	for _, p := range s.Policies {
		if p.Provider != v1alpha1.ProviderNone {
			providers = append(providers, p.Provider)
		}
	}
	return providers
}

package policywarning

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

// warnEscapableSelection warns about a policy that is meant to bind the editors of a namespace, and selects by what they can change.
func warnEscapableSelection(in warningInput) []string {
	if !in.parsed.NeedsClusterOverride || in.parsed.RestrictOnly || selectsAllWorkloads(in.spec, in.parsed) {
		return nil
	}
	return []string{"spec.discovery: selects workloads by their labels or annotations, so a team can avoid this policy despite " +
		"overrideRight: Cluster by editing a workload; to prevent that, select by spec.namespaceSelector only"}
}

// warnRestrictOnly warns which workloads a cluster policy without discovery applies to, and what it restricts outside its windows.
func warnRestrictOnly(in warningInput) []string {
	p := in.parsed
	freezes := len(in.spec.Schedule.Windows) > 0 || p.Suspended
	limits := p.Canaries > 0 || p.MaxConcurrent > 0 || p.Provider != v1alpha1.ProviderNone
	switch {
	case !p.RestrictOnly, limits && !freezes:
		return nil
	case !freezes:
		return []string{policy.NoDiscoveryMessage + "; " + policy.AddDiscoveryHint}
	}
	warnings := []string{"spec.discovery: not set, so this policy applies only to workloads that another policy selects; " +
		"a team can avoid it by deleting the policies of its namespace"}
	if p.ScheduleOnly {
		return warnings
	}
	var settings []string
	if p.Guard != v1alpha1.GuardOff {
		settings = append(settings, fmt.Sprintf("guard: %s", cmp.Or(p.Guard, v1alpha1.GuardEnforce)))
	}
	if !p.IgnoresBudgets {
		settings = append(settings, "disruptionBudgets: Respect")
	}
	if p.QuietPeriod > 0 {
		settings = append(settings, fmt.Sprintf("quietPeriod: %s", p.QuietPeriod))
	}
	if p.MinInterval > 0 {
		settings = append(settings, fmt.Sprintf("minInterval: %s", p.MinInterval))
	}
	if len(settings) > 0 {
		warnings = append(warnings, fmt.Sprintf("spec.scheduleOnly: not set, so this policy also imposes %s at all times, "+
			"even where other policies are less strict; set it to true if you only want a freeze", strings.Join(settings, ", ")))
	}
	return warnings
}

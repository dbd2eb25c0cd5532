package policywarning

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

// warnRestrictOnly warns which workloads a cluster policy without discovery applies to, and what it restricts outside its windows.
func warnRestrictOnly(a warningInput) []string {
	p := a.parsed
	freezes := len(a.spec.Schedule.Windows) > 0 || p.Suspended
	limits := p.Canaries > 0 || p.MaxConcurrent > 0 || p.Provider != v1alpha1.ProviderNone
	switch {
	case !p.RestrictOnly, limits && !freezes:
		return nil
	case !freezes:
		return []string{policy.NoDiscoveryMessage + "; " + policy.AddDiscoveryHint}
	}
	advice := []string{"spec.discovery: not set, so this policy applies only to workloads that another policy selects; a team can avoid " +
		"it by deleting the policies of its namespace"}
	if p.ScheduleOnly {
		return advice
	}
	var terms []string
	if p.Guard != v1alpha1.GuardOff {
		terms = append(terms, fmt.Sprintf("guard: %s", cmp.Or(p.Guard, v1alpha1.GuardEnforce)))
	}
	if !p.IgnoresBudgets {
		terms = append(terms, "disruptionBudgets: Respect")
	}
	if p.QuietPeriod > 0 {
		terms = append(terms, fmt.Sprintf("quietPeriod: %s", p.QuietPeriod))
	}
	if p.MinInterval > 0 {
		terms = append(terms, fmt.Sprintf("minInterval: %s", p.MinInterval))
	}
	if len(terms) > 0 {
		advice = append(advice, fmt.Sprintf("spec.scheduleOnly: not set, so this policy also imposes %s at all times, even where other "+
			"policies are less strict; set it to true if you only want a freeze", strings.Join(terms, ", ")))
	}
	return advice
}

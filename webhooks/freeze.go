package webhooks

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/selection"
)

// atFreeze tells the writer of a cluster policy without discovery how far it reaches, and what it restrains outside its windows.
func atFreeze(a advised) []string {
	p := a.parsed
	freezes := len(a.spec.Schedule.Windows) > 0 || p.Suspended
	limits := p.Canaries > 0 || p.MaxConcurrent > 0 || p.Provider != v1alpha1.ProviderNone
	switch {
	case !p.OnlyRestrains, limits && !freezes:
		return nil
	case !freezes:
		return []string{selection.NoDiscovery + "; " + selection.AddDiscovery}
	}
	advice := []string{"spec.discovery: absent, so this policy reaches only workloads that another policy selects; " +
		"a namespace that deletes its policies escapes it"}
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
	if p.Quiet > 0 {
		terms = append(terms, fmt.Sprintf("quietPeriod: %s", p.Quiet))
	}
	if p.MinInterval > 0 {
		terms = append(terms, fmt.Sprintf("minInterval: %s", p.MinInterval))
	}
	if len(terms) > 0 {
		advice = append(advice, fmt.Sprintf("spec.scheduleOnly: not set, so %s apply at all times, over laxer policies; "+
			"set it to true for a plain freeze", strings.Join(terms, ", ")))
	}
	return advice
}

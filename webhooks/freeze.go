package webhooks

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

// atFreeze tells the writer of a cluster policy without discovery how far it reaches, and what it restrains outside its windows.
func atFreeze(a advised) []string {
	p := a.parsed
	if !p.OnlyRestrains || len(a.spec.Schedule.Windows) == 0 && !p.Suspended {
		return nil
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

// atOverruled tells the writer of a KickPolicy which of its lax terms a cluster policy voids.
func atOverruled(a advised) []string {
	var advice []string
	for _, other := range a.policies {
		shares := func(n neighbour) bool { return other.SelectsWorkload(n.described) }
		if !other.Cluster || other.DryRun || other.ScheduleOnly || !slices.ContainsFunc(a.selected, shares) {
			continue
		}
		advice = append(advice, voidedTerms(a.parsed, other)...)
		own := a.selected[slices.IndexFunc(a.selected, shares)].described
		deciding, _ := policy.Strictest(policy.Guards([]policy.Policy{a.parsed, other}, own, own, a.now))
		if deciding.Cluster && deciding.Guard != a.parsed.Guard && !a.parsed.DryRun && !a.parsed.Suspended {
			advice = append(advice,
				fmt.Sprintf("spec.guard: %s has no effect, because %s has %s", a.parsed.Guard, other.Title(), other.Guard))
		}
	}
	slices.Sort(advice)
	return advice
}

// voidedTerms names the terms that need the consent of every policy, and lack that of the other one.
func voidedTerms(own, other policy.Policy) (advice []string) {
	for _, term := range []struct {
		voided          bool
		written, reason string
	}{
		{own.IgnoresBudgets && !other.IgnoresBudgets, "spec.restart.disruptionBudgets: Ignore", "respects budgets"},
		{own.IgnoresHelm && !other.IgnoresHelm, "spec.restart.helm: Ignore", "waits for Helm"},
		{own.Trusts && !other.Trusts && !other.OnlyRestrains, "spec.adoption: Trust", "has Restart"},
	} {
		if term.voided {
			advice = append(advice, fmt.Sprintf("%s has no effect, because %s %s", term.written, other.Title(), term.reason))
		}
	}
	return advice
}

package policy

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Setting is a field of a policy's spec with its value.
type Setting struct{ Field, Value string }

// StopRestartsHint says what stops the restarts that the suspension of a KickPolicy does not stop.
const StopRestartsHint = "suspend the other policy too, or replace spec.suspend with a Deny window in spec.schedule.windows"

// LiftsSuspension reports whether p restarts a workload although a suspended policy selects that workload too.
func (p Policy) LiftsSuspension(suspended Policy, workload Workload) bool {
	both := EffectiveFor([]Policy{p, suspended}, workload)
	return suspended.Suspended && suspended.SelectsWorkload(workload) && both.Managed() && !both.Suspended() && !both.DryRun()
}

// Overrides returns the settings of a lenient policy that have no effect on a workload, because p also applies and does not have them.
func (p Policy) Overrides(lenient Policy, workload Workload, now time.Time) (overridden []Setting) {
	pair := []Policy{p, lenient}
	if p.ScheduleOnly || lenient.ScheduleOnly || len(EffectiveFor(pair, workload).Policies) < len(pair) {
		return nil
	}
	strictest, _ := StrictestGuard(GuardPolicies(pair, workload, workload, now))
	stricter := strictest.Name == p.Name && strictness(strictest.Guard) > strictness(lenient.Guard)
	// The lenient settings of a policy that only restricts leave the choice to other policies.
	lenientManages := !lenient.RestrictOnly
	bothManage := lenientManages && !p.RestrictOnly
	choosesGuard := lenientManages || lenient.Guard == v1alpha1.GuardRedirect
	// A policy's settings for sources concern only the kinds that it follows.
	includedByBoth := func(kind v1alpha1.SourceKind) bool {
		return p.IncludesSourceKind(kind) && lenient.IncludesSourceKind(kind)
	}
	bothFollow := bothManage && slices.ContainsFunc([]v1alpha1.SourceKind{v1alpha1.Secret, v1alpha1.ConfigMap}, includedByBoth)
	addsKind := func(kind v1alpha1.SourceKind) bool {
		return !lenient.IncludesSourceKind(kind) && p.IncludesSourceKind(kind)
	}
	honoredTools := strings.ReplaceAll(fmt.Sprint(lenient.honoredTools), " ", ", ")
	for _, c := range []struct {
		applies, overridden bool
		Setting
	}{
		{choosesGuard, stricter, Setting{"guard", string(lenient.Guard)}},
		{lenientManages, lenient.IgnoresBudgets && !p.IgnoresBudgets, Setting{"restart.disruptionBudgets", "Ignore"}},
		{lenientManages, lenient.IgnoresHelm && !p.IgnoresHelm, Setting{"restart.helm", "Ignore"}},
		{bothManage, lenient.AcceptsDowntime && !p.AcceptsDowntime, Setting{"restart.downtime", "Accept"}},
		{bothManage, lenient.TrustsExistingPods && !p.TrustsExistingPods, Setting{"adoption", "Trust"}},
		{bothFollow, lenient.ByKey && !p.ByKey, Setting{"discovery.granularity", "Key"}},
		{bothFollow, lenient.ignoresGenerated && !p.ignoresGenerated, Setting{"discovery.generatedSources", "Ignore"}},
		{bothFollow, lenient.HonorsAnnotations() && !p.HonorsAnnotations(), Setting{"discovery.honor", honoredTools}},
		{bothFollow, addsKind(v1alpha1.Secret), Setting{"discovery.sourceKinds", "[ConfigMap]"}},
		{bothFollow, addsKind(v1alpha1.ConfigMap), Setting{"discovery.sourceKinds", "[Secret]"}},
	} {
		if c.applies && c.overridden {
			overridden = append(overridden, c.Setting)
		}
	}
	return overridden
}

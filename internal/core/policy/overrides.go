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

// Overrides returns the settings of a lenient policy that have no effect on a workload, because p applies too and lacks them.
func (p Policy) Overrides(lenient Policy, workload Workload, now time.Time) (overridden []Setting) {
	pair := []Policy{p, lenient}
	if p.ScheduleOnly || lenient.ScheduleOnly || len(EffectiveFor(pair, workload).Policies) < len(pair) {
		return nil
	}
	strictest, _ := StrictestGuard(GuardPolicies(pair, workload, workload, now))
	stricter := strictest.Name == p.Name && strictness(strictest.Guard) > strictness(lenient.Guard)
	// The lenient settings of a policy that only restricts leave the choice to other policies.
	chooses := !lenient.RestrictOnly
	manage := chooses && !p.RestrictOnly
	choosesGuard := chooses || lenient.Guard == v1alpha1.GuardRedirect
	// A policy's settings for sources concern only the kinds that it follows.
	both := func(kind v1alpha1.SourceKind) bool {
		return p.IncludesSourceKind(kind) && lenient.IncludesSourceKind(kind)
	}
	follow := manage && slices.ContainsFunc([]v1alpha1.SourceKind{v1alpha1.Secret, v1alpha1.ConfigMap}, both)
	for _, each := range []struct {
		applies, lost bool
		Setting
	}{
		{choosesGuard, stricter, Setting{"guard", string(lenient.Guard)}},
		{chooses, lenient.IgnoresBudgets && !p.IgnoresBudgets, Setting{"restart.disruptionBudgets", "Ignore"}},
		{chooses, lenient.IgnoresHelm && !p.IgnoresHelm, Setting{"restart.helm", "Ignore"}},
		{manage, lenient.AcceptsDowntime && !p.AcceptsDowntime, Setting{"restart.downtime", "Accept"}},
		{manage, lenient.TrustsExistingPods && !p.TrustsExistingPods, Setting{"adoption", "Trust"}},
		{follow, lenient.ByKey && !p.ByKey, Setting{"discovery.granularity", "Key"}},
		{follow, lenient.ignoresGenerated && !p.ignoresGenerated, Setting{"discovery.generatedSources", "Ignore"}},
		{follow, lenient.HonorsAnnotations() && !p.HonorsAnnotations(), Setting{"discovery.honor", strings.ReplaceAll(fmt.Sprint(lenient.honoredTools), " ", ", ")}},
		{follow, !lenient.IncludesSourceKind(v1alpha1.Secret) && p.IncludesSourceKind(v1alpha1.Secret), Setting{"discovery.sourceKinds", "[ConfigMap]"}},
		{follow, !lenient.IncludesSourceKind(v1alpha1.ConfigMap) && p.IncludesSourceKind(v1alpha1.ConfigMap), Setting{"discovery.sourceKinds", "[Secret]"}},
	} {
		if each.applies && each.lost {
			overridden = append(overridden, each.Setting)
		}
	}
	return overridden
}

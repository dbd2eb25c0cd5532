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
func (p Policy) Overrides(lenient Policy, workload Workload, now time.Time) (lost []Setting) {
	pair := []Policy{p, lenient}
	if p.ScheduleOnly || lenient.ScheduleOnly || len(ScopeOf(pair, workload).Policies) < len(pair) {
		return nil
	}
	deciding, _ := Strictest(Guards(pair, workload, workload, now))
	stricter := deciding.Name == p.Name && strictness(deciding.Guard) > strictness(lenient.Guard)
	// The lenient settings of a policy that only restricts leave the choice to other policies.
	chooses := !lenient.OnlyRestrains
	manage, choosesGuard := chooses && !p.OnlyRestrains, chooses || lenient.Guard == v1alpha1.GuardRedirect
	// A policy's settings for sources concern only the kinds that it follows.
	both := func(kind v1alpha1.SourceKind) bool { return p.Wants(kind) && lenient.Wants(kind) }
	follow := manage && slices.ContainsFunc([]v1alpha1.SourceKind{v1alpha1.Secret, v1alpha1.ConfigMap}, both)
	for _, each := range []struct {
		applies, lost bool
		Setting
	}{
		{choosesGuard, stricter, Setting{"guard", string(lenient.Guard)}},
		{chooses, lenient.IgnoresBudgets && !p.IgnoresBudgets, Setting{"restart.disruptionBudgets", "Ignore"}},
		{chooses, lenient.IgnoresHelm && !p.IgnoresHelm, Setting{"restart.helm", "Ignore"}},
		{manage, lenient.AcceptsDowntime && !p.AcceptsDowntime, Setting{"restart.downtime", "Accept"}},
		{manage, lenient.Trusts && !p.Trusts, Setting{"adoption", "Trust"}},
		{follow, lenient.ByKey && !p.ByKey, Setting{"discovery.granularity", "Key"}},
		{follow, lenient.ignoresGenerated && !p.ignoresGenerated, Setting{"discovery.generatedSources", "Ignore"}},
		{follow, lenient.Honors() && !p.Honors(), Setting{"discovery.honor", strings.ReplaceAll(fmt.Sprint(lenient.honor), " ", ", ")}},
		{follow, !lenient.Wants(v1alpha1.Secret) && p.Wants(v1alpha1.Secret), Setting{"discovery.sourceKinds", "[ConfigMap]"}},
		{follow, !lenient.Wants(v1alpha1.ConfigMap) && p.Wants(v1alpha1.ConfigMap), Setting{"discovery.sourceKinds", "[Secret]"}},
	} {
		if each.applies && each.lost {
			lost = append(lost, each.Setting)
		}
	}
	return lost
}

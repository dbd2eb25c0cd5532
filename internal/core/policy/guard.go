package policy

import (
	"cmp"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// GuardPolicies returns the policies that apply to a workload before or after an update. Removing a label in the same update therefore
// does not bypass the webhook.
func GuardPolicies(policies []Policy, old, updated Workload, now time.Time) []Policy {
	var managing, restricting []Policy
	for _, p := range policies {
		stillApplies := p.AppliesTo(updated, policies)
		if p.Guard == v1alpha1.GuardRedirect && !stillApplies {
			p.Guard = v1alpha1.GuardEnforce // After this update, the policy could not run a redirected restart.
		}
		switch {
		case !stillApplies && !p.AppliesTo(old, policies):
		case p.RestrictOnly:
			restricting = append(restricting, p)
		default:
			managing = append(managing, p)
		}
	}
	guards := addStricterGuards(managing, restricting, now)
	if !EffectiveFor(policies, old).allowsRestartsAt(now) {
		for i := range guards {
			guards[i].DenyUnlessRedirected = true
		}
	}
	return guards
}

func (e Effective) allowsRestartsAt(at time.Time) bool {
	return !e.any(func(p Policy) bool { return p.blocksRestartsAt(at) })
}

// FrozenForNamespaceAt reports whether a policy with overrideRight: Cluster blocks restarts. No user of the namespace may bypass it.
func (e Effective) FrozenForNamespaceAt(at time.Time) bool {
	return !e.AfterOverride(true, false).allowsRestartsAt(at)
}

// addStricterGuards adds the restrict-only policies whose guard mode is stricter than the mode of the managing policies.
func addStricterGuards(managing, restricting []Policy, now time.Time) []Policy {
	strictest, _ := StrictestGuard(managing)
	guards := managing
	for _, p := range restricting {
		// A dry run restarts nothing, so outside a freeze the webhook could not offer the user another way to restart.
		onlyDuringFreeze := p.ScheduleOnly || strictest.DryRun
		switch {
		case p.DryRun, strictness(p.Guard) <= strictness(strictest.Guard):
		case onlyDuringFreeze && !p.blocksRestartsAt(now):
		case strictest.Guard == v1alpha1.GuardRedirect: // A redirected restart waits for the policy anyway.
			for i := range managing {
				guards[i].DenyUnlessRedirected = true
			}
		case strictest.DryRun && p.Guard == v1alpha1.GuardRedirect:
			p.Guard = v1alpha1.GuardEnforce // A dry run would never run a redirected restart.
			guards = append(guards, p)
		default:
			guards = append(guards, p)
		}
	}
	return guards
}

// StrictestGuard returns the policy whose guard mode applies, false if there is none. The highest rank wins, and within a rank the
// strictest mode. A dry run only warns.
func StrictestGuard(guards []Policy) (strictest Policy, found bool) {
	for _, p := range guards {
		if p.DryRun && strictness(p.Guard) > strictness(v1alpha1.GuardWarn) {
			p.Guard = v1alpha1.GuardWarn
		}
		order := cmp.Or(
			cmp.Compare(p.guardRank(), strictest.guardRank()),
			cmp.Compare(strictness(p.Guard), strictness(strictest.Guard)),
			cmp.Compare(strictest.Name, p.Name))
		if !found || order > 0 {
			strictest = p
			found = true
		}
	}
	return strictest, found
}

// guardRank ranks a suspended cluster policy as if it were not suspended, because such a policy always applies.
func (p Policy) guardRank() int {
	p.Suspended = p.Suspended && !p.isSuspendedClusterPolicy()
	return p.rank()
}

// strictness orders the guard modes. An unknown mode counts as the default, Enforce.
func strictness(mode v1alpha1.GuardMode) int {
	switch mode {
	case v1alpha1.GuardOff:
		return 0
	case v1alpha1.GuardWarn:
		return 1
	case v1alpha1.GuardRedirect:
		return 2
	default:
		return 3
	}
}

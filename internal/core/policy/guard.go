package policy

import (
	"cmp"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Guards returns the policies that reach a workload before or after a write. Removing a label in the same write therefore does not
// bypass the guard.
func Guards(policies []Policy, old, updated Workload, now time.Time) []Policy {
	var managing, restraining []Policy
	for _, p := range policies {
		stays := p.Reaches(updated, policies)
		if p.Guard == v1alpha1.GuardRedirect && !stays {
			p.Guard = v1alpha1.GuardEnforce // The policy could not make the restart any more.
		}
		switch {
		case !stays && !p.Reaches(old, policies):
		case p.OnlyRestrains:
			restraining = append(restraining, p)
		default:
			managing = append(managing, p)
		}
	}
	return tightened(managing, restraining, now)
}

// tightened adds the policies that only restrain, where their guard is the stricter one.
func tightened(managing, restraining []Policy, now time.Time) []Policy {
	deciding, _ := Strictest(managing)
	guards := managing
	for _, p := range restraining {
		switch {
		case p.DryRun, strictness(p.Guard) <= strictness(deciding.Guard):
		case (p.ScheduleOnly || deciding.DryRun) && !p.freezes(now): // A dry run has no restart to send people to.
		case deciding.Guard == v1alpha1.GuardRedirect: // A redirected restart waits for the policy anyway.
			for i := range managing {
				guards[i].StandsInForFreeze = true
			}
		case deciding.DryRun && p.Guard == v1alpha1.GuardRedirect:
			p.Guard = v1alpha1.GuardEnforce // A dry run would never make the restart.
			guards = append(guards, p)
		default:
			guards = append(guards, p)
		}
	}
	return guards
}

// Strictest returns the policy whose guard decides, false if there is none. The highest rank wins, and among equals the strictest
// guard. A dry run only warns.
func Strictest(guards []Policy) (deciding Policy, found bool) {
	for _, p := range guards {
		if p.DryRun && strictness(p.Guard) > strictness(v1alpha1.GuardWarn) {
			p.Guard = v1alpha1.GuardWarn
		}
		ahead := cmp.Or(
			cmp.Compare(p.guardRank(), deciding.guardRank()),
			cmp.Compare(strictness(p.Guard), strictness(deciding.Guard)),
			cmp.Compare(deciding.Name, p.Name))
		if !found || ahead > 0 {
			deciding, found = p, true
		}
	}
	return deciding, found
}

// guardRank ranks a suspended cluster policy as if it were not suspended, because it always applies.
func (p Policy) guardRank() int {
	p.Suspended = p.Suspended && !p.stopsAll()
	return p.rank()
}

// strictness orders the modes. An unknown mode counts as the default, Enforce.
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

package policy

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Freeze is a suspension or an active Deny window. A freeze can block restarts for days, so each message about a freeze also names the
// command for an emergency.
type Freeze struct {
	// Cause is a sentence, such as "KickPolicy nights is suspended".
	Cause     string
	Suspended bool
}

// FreezeAt returns the freeze that blocks restarts at a time, nil for none. A suspension comes first, because bypassing it needs more
// flags.
func (e Effective) FreezeAt(at time.Time) *Freeze {
	for _, p := range e.Policies {
		if p.Suspended {
			return &Freeze{Cause: p.DisplayName() + " is suspended", Suspended: true}
		}
	}
	for _, p := range e.Policies {
		if description := p.Schedule.DescribeFreeze(at); description != "" {
			return &Freeze{Cause: p.DisplayName() + " is " + description}
		}
		if p.Schedule.Denies(at) {
			return &Freeze{Cause: p.DisplayName() + " is frozen by a Deny window"}
		}
	}
	return nil
}

// Command returns the command that bypasses the freeze. The target is a source or a workload, followed by the flags for its namespaces.
func (f *Freeze) Command(target string) string {
	command := "kubectl kick restart " + target + " --override"
	if f.Suspended {
		command += " --override-suspend"
	}
	return command
}

// EmergencyHint tells the user to run Command in an emergency. Put the hint at the end of a message, so that the command is easy to copy.
func (f *Freeze) EmergencyHint(target string) string {
	who := "run: "
	if f.Suspended {
		who = "a user with the override role who may edit the suspended policy can run: "
	}
	return "in an emergency, such as a leaked credential, " + who + f.Command(target)
}

// SuspendedPolicies lists the suspended policies, as ManualRestart.OverrideSuspend names them.
func (e Effective) SuspendedPolicies() (references []string) {
	for _, p := range e.Policies {
		if p.Suspended {
			references = append(references, p.Reference())
		}
	}
	return references
}

// AfterSuspendOverride returns the policies that apply once the suspensions that a manual restart overrides are lifted. The manual restart
// may be nil.
func (e Effective) AfterSuspendOverride(manual *v1alpha1.ManualRestart) Effective {
	if manual == nil || !manual.Override || len(manual.OverrideSuspend) == 0 {
		return e
	}
	resumed := slices.Clone(e.Policies)
	for i := range resumed {
		if slices.Contains(manual.OverrideSuspend, resumed[i].Reference()) {
			resumed[i].Suspended = false
		}
	}
	return keepHighestRank(resumed)
}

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

// FreezeAt returns the freeze that blocks restarts at an instant, nil for none. A suspension comes first, because it needs more flags.
func (s Effective) FreezeAt(at time.Time) *Freeze {
	for _, p := range s.Policies {
		if p.Suspended {
			return &Freeze{Cause: p.DisplayName() + " is suspended", Suspended: true}
		}
	}
	for _, p := range s.Policies {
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

// EmergencyHint introduces that command. It ends a message, so that people can copy the command.
func (f *Freeze) EmergencyHint(target string) string {
	who := "run: "
	if f.Suspended {
		who = "a user who may edit the suspended policy can run: "
	}
	return "in an emergency, such as a leaked credential, " + who + f.Command(target)
}

// SuspendedPolicies lists the suspended policies, as ManualRestart.OverrideSuspend names them.
func (s Effective) SuspendedPolicies() (references []string) {
	for _, p := range s.Policies {
		if p.Suspended {
			references = append(references, p.Reference())
		}
	}
	return references
}

// AfterSuspendOverride returns the scope as it would be if the policies whose suspension a manual restart overrides were not suspended. The
// manual restart may be nil.
func (s Effective) AfterSuspendOverride(manual *v1alpha1.ManualRestart) Effective {
	if manual == nil || !manual.Override || len(manual.OverrideSuspend) == 0 {
		return s
	}
	resumed := slices.Clone(s.Policies)
	for i := range resumed {
		if slices.Contains(manual.OverrideSuspend, resumed[i].Reference()) {
			resumed[i].Suspended = false
		}
	}
	return keepHighestRank(resumed)
}

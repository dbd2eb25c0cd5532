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

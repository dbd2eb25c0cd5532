package gate

import (
	"time"

	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// checkSchedule blocks a workload outside its schedules. Shortly before the certificate of the Pods expires, a policy with
// schedule.expiry bypasses its own schedule, but never the schedule of another policy.
func checkSchedule(input Input) *Block {
	block := outsideSchedule(input.withoutExpiryBypasses())
	if block == nil {
		return nil
	}
	var nextBypass time.Time
	for _, p := range input.Policy.Policies {
		then := input
		then.Now = expiryBypassStart(p, input.CertificateExpiresAt)
		if !then.Now.After(input.Now) {
			continue
		}
		nextBypass = timeutil.Earliest(nextBypass, then.Now)
		sooner := block.RecheckAt.IsZero() || then.Now.Before(block.RecheckAt)
		if sooner && then.withoutExpiryBypasses().Policy.ScheduleOpen(then.Now) {
			block.RecheckAt = then.Now
			block.OpensAt = then.Now.UTC().Format(time.RFC3339)
			block.ForCertificate = true
		}
	}
	block.RecheckAt = timeutil.Earliest(block.RecheckAt, nextBypass)
	return block
}

// expiryBypassStart is when a policy begins to let the restart bypass its closed windows, zero for never.
func expiryBypassStart(p policy.Policy, certificateExpiresAt time.Time) time.Time {
	if p.Expiry == 0 || certificateExpiresAt.IsZero() {
		return time.Time{}
	}
	return certificateExpiresAt.Add(-p.Expiry)
}

// withoutExpiryBypasses leaves out the policies whose schedules are bypassed now because of schedule.expiry.
func (i Input) withoutExpiryBypasses() Input {
	i.Policy = i.Policy.Filter(func(p policy.Policy) bool {
		from := expiryBypassStart(p, i.CertificateExpiresAt)
		return from.IsZero() || i.Now.Before(from)
	})
	return i
}

// FreezingPolicies names the policies whose suspension or closed schedule blocks the restart, each with its kind.
func (i Input) FreezingPolicies() []string {
	names := i.Policy.SuspendedPolicies()
	for _, p := range i.withoutExpiryBypasses().Policy.AfterOverride(i.Override, i.ClusterOverride).Policies {
		if !p.Schedule.Open(i.Now) {
			names = append(names, p.Reference())
		}
	}
	return names
}

// BypassedForExpiry names the policies whose closed windows the restart bypasses because of schedule.expiry, each with its kind.
func (i Input) BypassedForExpiry() (names []string) {
	for _, p := range i.Policy.Policies {
		if from := expiryBypassStart(p, i.CertificateExpiresAt); !from.IsZero() && !i.Now.Before(from) && !p.Schedule.Open(i.Now) {
			names = append(names, p.Reference())
		}
	}
	return names
}

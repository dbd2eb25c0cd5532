package gate

import (
	"time"

	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/policy"
)

// windows blocks a workload outside its schedules. Shortly before the running certificate ends, a policy may waive its own schedule,
// but never that of another policy.
func windows(input Input) *Block {
	block := outsideSchedule(input.withoutWaived())
	if block == nil {
		return nil
	}
	var nextWaiver time.Time
	for _, p := range input.Scope.Policies {
		then := input
		if then.Now = waivedFrom(p, input.CertificateEndsAt); !then.Now.After(input.Now) {
			continue
		}
		nextWaiver = instant.Earliest(nextWaiver, then.Now)
		sooner := block.RecheckAt.IsZero() || then.Now.Before(block.RecheckAt)
		if sooner && then.withoutWaived().Scope.Open(then.Now) {
			block.RecheckAt, block.OpensAt, block.ForCertificate = then.Now, then.Now.UTC().Format(time.RFC3339), true
		}
	}
	block.RecheckAt = instant.Earliest(block.RecheckAt, nextWaiver)
	return block
}

// waivedFrom is when a policy begins to let the restart pass its closed windows, zero for never.
func waivedFrom(p policy.Policy, certificateEndsAt time.Time) time.Time {
	if p.Expiry == 0 || certificateEndsAt.IsZero() {
		return time.Time{}
	}
	return certificateEndsAt.Add(-p.Expiry)
}

// withoutWaived leaves out the policies that waive their schedules now.
func (i Input) withoutWaived() Input {
	i.Scope = i.Scope.Where(func(p policy.Policy) bool {
		from := waivedFrom(p, i.CertificateEndsAt)
		return from.IsZero() || i.Now.Before(from)
	})
	return i
}

// Waived names the policies whose closed windows the restart passes by schedule.expiry, each with its kind.
func (i Input) Waived() (names []string) {
	for _, p := range i.Scope.Policies {
		if from := waivedFrom(p, i.CertificateEndsAt); !from.IsZero() && !i.Now.Before(from) && !p.Schedule.Open(i.Now) {
			names = append(names, p.Reference())
		}
	}
	return names
}

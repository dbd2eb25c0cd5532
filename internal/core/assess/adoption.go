package assess

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/stored"
)

// Adoption says what KICK takes on trust. It is empty unless the policies have adoption: Trust.
type Adoption struct {
	// At is when KICK met the workload. The request remembers that, and so it stays for as long as the trust does.
	At time.Time
	// Trusted are the changes that count as carried without a proof.
	Trusted freshness.Changes
}

// Trusted returns the changes that the request of a workload takes on trust.
func Trusted(status *v1alpha1.KickRequestStatus, scope policy.Scope, observed *Observed, now time.Time) freshness.Changes {
	return newSubject(status, &Facts{Scope: scope, Observed: *observed}, now).Adoption.Trusted
}

func adoptionOf(s *subject) Adoption {
	if !s.facts.Scope.Trusts() {
		return Adoption{}
	}
	adoption := Adoption{At: metAt(s), Trusted: freshness.Changes{}}
	covered, awaited := stored.Coverage(s.Restart).Changes, stored.Changes(s.status.Causes)
	for source, at := range s.Changes {
		// A first sight counts if it shows a new source, or a source that the request knew before its record was lost.
		debut, known := s.facts.Debuts[source], !covered[source].IsZero() || !awaited[source].IsZero()
		unmet := !s.facts.FirstSights[source].IsZero() && (debut == nil || !debut.Source) && !known
		// The write that marks a source for a search may bring new content too, and Reloader restarts for that.
		unmet = unmet && !s.facts.Scope.Searches(source)
		restarted := s.Stamp != Undecided && !at.After(covered[source])
		if !restarted && (unmet || !at.After(adoption.At)) {
			adoption.Trusted[source] = at
		}
	}
	return adoption
}

// metAt returns when KICK met the workload: now, if that is not on record. If the trust comes while a request is open, the request still
// delivers the changes that KICK has seen happen.
func metAt(s *subject) time.Time {
	if on := s.status.AdoptedAt; on != nil {
		return on.Time
	}
	at := s.now.Truncate(time.Microsecond)
	if s.Stage == stored.New || s.Stage.Ended() {
		return at
	}
	for _, changed := range stored.Uncovered(s.status, s.Changes).Without(freshness.Coverage{Changes: s.facts.FirstSights}) {
		if !changed.After(at) {
			at = changed.Add(-time.Microsecond)
		}
	}
	return at
}

package assess

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Adoption says what KICK assumes without a proof. It is empty unless the policies have adoption: Trust.
type Adoption struct {
	// At is when KICK first saw the workload. The request records that, and so it stays for as long as the policies have Trust.
	At time.Time
	// Trusted are the changes that the Pods are assumed to have. None of them is a change that KICK saw happen.
	Trusted freshness.Changes
}

// Trusted returns the changes that the request of a workload takes on trust.
func Trusted(status *v1alpha1.KickRequestStatus, effective policy.Effective, observed *Observed, now time.Time) freshness.Changes {
	return newInput(status, &Facts{Policy: effective, Observed: *observed}, now).Adoption.Trusted
}

func adoptionOf(s *input) Adoption {
	if !s.facts.Policy.TrustsExistingPods() {
		return Adoption{}
	}
	adoption := Adoption{At: adoptedAt(s), Trusted: freshness.Changes{}}
	covered := requeststatus.Coverage(s.Restart).Changes
	for source, at := range s.facts.Changes {
		if s.Stamp != NoStamp && !at.After(covered[source]) {
			continue // A restart delivers this change.
		}
		if trustsChange(s, source, !at.After(adoption.At)) {
			adoption.Trusted[source] = at
		}
	}
	return adoption
}

// trustsChange reports whether the last change of a source is only the timestamp of content that KICK found there.
func trustsChange(s *input, source sourceref.Source, beforeAdoption bool) bool {
	known := requeststatus.Changes(s.status.Causes).Merge(requeststatus.Coverage(s.Restart).Changes)
	switch creation := s.facts.Creations[source]; {
	case source.Kind == v1alpha1.SecretProviderClass:
		return beforeAdoption // The ledger has no record of rotations.
	case s.facts.FirstReadChanges[source].IsZero():
		return false
	case beforeAdoption:
		return true
	case creation != nil && creation.Source:
		return false // The source is new.
	case !known[source].IsZero():
		return false // The request knew the source before its ledger record was lost.
	default:
		return !s.facts.Policy.MatchesOnlyBySearch(source) // The write that marks a source for Reloader's search may bring new content too.
	}
}

// adoptedAt returns when KICK first saw the workload: now, if that is not on record. If Trust is set while a request is open, the changes
// that it waits for count as later, so that it delivers them even if their ledger records are lost.
func adoptedAt(s *input) time.Time {
	if on := s.status.AdoptedAt; on != nil {
		return on.Time
	}
	at := s.now.Truncate(time.Microsecond)
	if s.Stage == requeststatus.New || s.Stage.Ended() {
		return at
	}
	for _, changed := range requeststatus.Uncovered(s.status, s.facts.Changes).Without(freshness.Coverage{Changes: s.facts.FirstReadChanges}) {
		if !changed.After(at) {
			at = changed.Add(-time.Microsecond)
		}
	}
	return at
}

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
	// At is when KICK first saw the workload. The request records the time, and keeps it for as long as the policies have Trust.
	At time.Time
	// Trusted are the changes that the Pods are assumed to have. None of them is a change that KICK saw happen.
	Trusted freshness.Changes
}

// Trusted returns the changes that adoption: Trust assumes the Pods of a workload to have.
func Trusted(status *v1alpha1.KickRequestStatus, effective policy.Effective, observed *Observed, now time.Time) freshness.Changes {
	return newInput(status, &Facts{Policy: effective, Observed: *observed}, now).Adoption.Trusted
}

func adoptionOf(in *input) Adoption {
	if !in.facts.Policy.TrustsExistingPods() {
		return Adoption{}
	}
	adoption := Adoption{At: adoptedAt(in), Trusted: freshness.Changes{}}
	covered := requeststatus.Coverage(in.Restart).Changes
	for source, at := range in.facts.Changes {
		if in.Stamp != NoStamp && !at.After(covered[source]) {
			continue // A restart delivers this change.
		}
		if trustsChange(in, source, adoption.At) {
			adoption.Trusted[source] = at
		}
	}
	return adoption
}

// trustsChange reports whether the last change of a source is only the timestamp from KICK's first read, and is older than the adoption.
// The ledger has no record of the rotations of a SecretProviderClass.
func trustsChange(in *input, source sourceref.Source, adoptedAt time.Time) bool {
	unobserved := source.Kind == v1alpha1.SecretProviderClass || !in.facts.FirstReadChanges[source].IsZero()
	return unobserved && !in.facts.Changes[source].After(adoptedAt)
}

// adoptedAt returns when KICK first saw the workload, or now if the request has not recorded that. If Trust is set while a request is open,
// the changes that the request waits for count as later than the adoption. The request then delivers them even if their ledger records are
// lost.
func adoptedAt(in *input) time.Time {
	if recorded := in.status.AdoptedAt; recorded != nil {
		return recorded.Time
	}
	at := in.now.Truncate(time.Microsecond)
	if in.Stage == requeststatus.New || in.Stage.Ended() {
		return at
	}
	uncovered := requeststatus.Uncovered(in.status, in.facts.Changes)
	for _, changed := range uncovered.Without(freshness.Coverage{Changes: in.facts.FirstReadChanges}) {
		if firstRead := changed.Truncate(time.Second); !firstRead.After(at) { // A first read has whole seconds.
			at = firstRead.Add(-time.Microsecond)
		}
	}
	return at
}

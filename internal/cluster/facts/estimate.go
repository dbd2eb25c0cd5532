package facts

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Estimate is what is known of a source that has no current record in the ledger. Each write of its content counts as a change.
type Estimate struct {
	Metadata *metav1.PartialObjectMetadata
	// Outdated is a record that lacks the last write, nil for none.
	Outdated *sourcerecord.Record
	// UntimedChange is a change that KICK has reported and that has no timestamp in managedFields, such as the removal of a key.
	UntimedChange time.Time
}

// ReadState estimates what ReadStateOf would return with a current record. The consumer's request, nil for none, has exact times.
// ReadState also reports whether KICK has seen the source replace one that may have been immutable.
func (e Estimate) ReadState(
	effective policy.Effective, reference sourceref.Reference, request *v1alpha1.KickRequest,
) (state SourceReadState, immutableRecreated bool) {
	reference.AllKeys = reference.AllKeys || !effective.ByKey(source.ForPolicy(reference, e.Metadata))
	writes := source.WritesOf(e.Metadata, reference.Keys)
	written, onlyItsKeys := writes.LastFor(reference)
	state = SourceReadState{Source: reference.Source, ChangedAt: writes.LatestPossible(written)}

	var known time.Time
	if !onlyItsKeys {
		known = e.UntimedChange
	}
	if e.Outdated != nil {
		recorded, _ := e.Outdated.ChangeTimesFor(reference)
		known = timeutil.Latest(known, recorded)
	}
	if request != nil {
		status := &request.Status
		known = timeutil.Latest(known, ChangesIn(status)[reference.Source])
		state.FromFirstRead = status.AdoptedAt != nil && written.Before(status.AdoptedAt.Truncate(time.Second))
	}
	if !known.Before(written) {
		state.ChangedAt = known
	}

	if state.ChangedAt.Equal(writes.CreatedAt) {
		state.Creation = &sourcerecord.Creation{Source: true}
	}
	sawRecreation := known.After(written) && known.Truncate(time.Second).Equal(writes.CreatedAt)
	return state, sawRecreation && source.MayBeImmutable(e.Metadata)
}

// ChangesIn returns the changes that a request names: its causes, and those that its last restart covers.
func ChangesIn(status *v1alpha1.KickRequestStatus) freshness.Changes {
	return requeststatus.Changes(status.Causes).Merge(requeststatus.Coverage(status.CurrentRollout).Changes)
}

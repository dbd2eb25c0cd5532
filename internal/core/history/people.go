package history

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/stored"
	"github.com/kick-dev/kick/internal/core/words"
)

// Bounds of what a record says of people and exceptions. The CRD states those of the lists too.
const (
	maxWishes   = 10
	maxPassages = 4
	maxReason   = 256
)

// Passages are the exceptions by which a restart passes the gate, apart from its own override.
type Passages struct {
	Expiry    *v1alpha1.ExpiryPassage
	Proceeded []v1alpha1.CanaryPassage
}

func (p Passages) enter(record *v1alpha1.RestartRecord) {
	record.Proceeded = slices.Clone(p.Proceeded[:min(len(p.Proceeded), maxPassages)])
	if record.Expiry = p.Expiry.DeepCopy(); record.Expiry != nil {
		record.Expiry.Policies = record.Expiry.Policies[:min(len(record.Expiry.Policies), maxPassages)]
	}
}

// noteWish remembers a waiting restart by hand, because the next person's wish replaces it in the spec. A withdrawal takes back all.
func (m Move) noteWish(after *v1alpha1.KickRequestStatus) {
	switch {
	case m.Wish == nil, stored.StageOf(after).Ended():
		after.Wishes = nil
	case m.Assessment.Manual == nil, len(after.History) > 0 && servedBy(&after.History[0])(*m.Wish):
	default:
		wish := *m.Wish
		wish.Reason = words.Cut(wish.Reason, maxReason)
		others := slices.DeleteFunc(after.Wishes, func(w v1alpha1.ManualRestart) bool {
			return w.RequestedBy == wish.RequestedBy && (w.Reason == wish.Reason || w.RequestedAt.Equal(&wish.RequestedAt))
		})
		others = append(others, wish)
		after.Wishes = others[max(0, len(others)-maxWishes):]
	}
}

// servedBy matches the wishes that are no newer than that of a restart.
func servedBy(record *v1alpha1.RestartRecord) func(v1alpha1.ManualRestart) bool {
	return func(w v1alpha1.ManualRestart) bool {
		return record.Manual != nil && !w.RequestedAt.After(record.Manual.RequestedAt.Time)
	}
}

// alsoAsked returns the wishes before the one that a restart answers. Their overrides have ended with them.
func alsoAsked(wishes []v1alpha1.ManualRestart, answered *v1alpha1.ManualRestart) (earlier []v1alpha1.ManualRestart) {
	for _, w := range wishes {
		if answered != nil && (w.RequestedBy != answered.RequestedBy || !w.RequestedAt.Equal(&answered.RequestedAt)) {
			w.DropOverrides()
			earlier = append(earlier, w)
		}
	}
	return earlier
}

// noteProceed adds a person's word to the restart that it names.
func (m Move) noteProceed(last *v1alpha1.RestartRecord, after *v1alpha1.KickRequestStatus) {
	drafted := after.CurrentRollout != nil && after.CurrentRollout.Draft != nil // The newest record is then of an earlier restart.
	if m.Proceed != nil && (!drafted || m.Stamps) && !slices.Contains(last.Proceeded, *m.Proceed) {
		last.Proceeded = append(last.Proceeded[max(0, len(last.Proceeded)-maxPassages+1):], *m.Proceed)
	}
}

package history

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Bounds of what a record says of people and exceptions. The CRD states those of the lists too.
const (
	maxManualRestarts = 10
	maxBypasses       = 4
	maxReason         = 256
)

// GateBypasses are the exceptions by which a restart passes the gate, apart from its own override.
type GateBypasses struct {
	Expiry    *v1alpha1.ExpiryPassage
	Proceeded []v1alpha1.CanaryPassage
}

func (p GateBypasses) addTo(record *v1alpha1.RestartRecord) {
	record.Proceeded = slices.Clone(p.Proceeded[:min(len(p.Proceeded), maxBypasses)])
	if record.Expiry = p.Expiry.DeepCopy(); record.Expiry != nil {
		record.Expiry.Policies = record.Expiry.Policies[:min(len(record.Expiry.Policies), maxBypasses)]
	}
}

// recordManualRestart remembers a waiting restart by hand, because the next person's wish replaces it in the spec. A withdrawal takes back all.
func (t Transition) recordManualRestart(after *v1alpha1.KickRequestStatus) {
	switch {
	case t.Manual == nil, requeststatus.StageOf(after).Ended():
		after.Wishes = nil
	case t.Assessment.Manual == nil, len(after.History) > 0 && coveredBy(&after.History[0])(*t.Manual):
	default:
		manual := *t.Manual
		manual.Reason = textutil.Truncate(manual.Reason, maxReason)
		others := slices.DeleteFunc(after.Wishes, func(w v1alpha1.ManualRestart) bool {
			return w.RequestedBy == manual.RequestedBy && (w.Reason == manual.Reason || w.RequestedAt.Equal(&manual.RequestedAt))
		})
		others = append(others, manual)
		after.Wishes = others[max(0, len(others)-maxManualRestarts):]
	}
}

// coveredBy matches the wishes that are no newer than that of a restart.
func coveredBy(record *v1alpha1.RestartRecord) func(v1alpha1.ManualRestart) bool {
	return func(w v1alpha1.ManualRestart) bool {
		return record.Manual != nil && !w.RequestedAt.After(record.Manual.RequestedAt.Time)
	}
}

// earlierManualRestarts returns the wishes before the one that a restart answers. Their overrides have ended with them.
func earlierManualRestarts(manuals []v1alpha1.ManualRestart, executed *v1alpha1.ManualRestart) (earlier []v1alpha1.ManualRestart) {
	for _, w := range manuals {
		if executed != nil && (w.RequestedBy != executed.RequestedBy || !w.RequestedAt.Equal(&executed.RequestedAt)) {
			w.DropOverrides()
			earlier = append(earlier, w)
		}
	}
	return earlier
}

// recordProceed adds a person's word to the restart that it names.
func (t Transition) recordProceed(last *v1alpha1.RestartRecord, after *v1alpha1.KickRequestStatus) {
	drafted := after.CurrentRollout != nil && after.CurrentRollout.Draft != nil // The newest record is then of an earlier restart.
	if t.Proceed != nil && (!drafted || t.Restarts) && !slices.Contains(last.Proceeded, *t.Proceed) {
		last.Proceeded = append(last.Proceeded[max(0, len(last.Proceeded)-maxBypasses+1):], *t.Proceed)
	}
}

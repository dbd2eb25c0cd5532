package history

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Bounds on the manual restarts and bypasses in a record. The CRD states the bounds of the lists too.
const (
	maxManualRestarts = 10
	maxBypasses       = 4
	maxReason         = 256
)

// GateBypasses are the closed checks of the gate that a restart bypasses, apart from those that its own override bypasses.
type GateBypasses struct {
	Expiry    *v1alpha1.ExpiryPassage
	Proceeded []v1alpha1.CanaryPassage
}

func (b GateBypasses) addTo(record *v1alpha1.RestartRecord) {
	record.Proceeded = slices.Clone(b.Proceeded[:min(len(b.Proceeded), maxBypasses)])
	record.Expiry = b.Expiry.DeepCopy()
	if record.Expiry != nil {
		record.Expiry.Policies = record.Expiry.Policies[:min(len(record.Expiry.Policies), maxBypasses)]
	}
}

// recordManualRestart remembers a waiting manual restart, because the next user's manual restart replaces it in the spec. A withdrawal
// removes all of them.
func (t Transition) recordManualRestart(after *v1alpha1.KickRequestStatus) {
	switch {
	case t.Manual == nil, requeststatus.StageOf(after).Ended():
		after.Wishes = nil
	case t.Assessment.Manual == nil, len(after.History) > 0 && coveredBy(&after.History[0])(*t.Manual):
	default:
		manual := *t.Manual
		manual.Reason = textutil.Truncate(manual.Reason, maxReason)
		others := slices.DeleteFunc(after.Wishes, func(m v1alpha1.ManualRestart) bool {
			sameReasonOrTime := m.Reason == manual.Reason || m.RequestedAt.Equal(&manual.RequestedAt)
			return m.RequestedBy == manual.RequestedBy && sameReasonOrTime
		})
		others = append(others, manual)
		after.Wishes = others[max(0, len(others)-maxManualRestarts):]
	}
}

// coveredBy matches the manual restarts that are no newer than the manual restart in the record.
func coveredBy(record *v1alpha1.RestartRecord) func(v1alpha1.ManualRestart) bool {
	return func(m v1alpha1.ManualRestart) bool {
		return record.Manual != nil && !m.RequestedAt.After(record.Manual.RequestedAt.Time)
	}
}

// earlierManualRestarts returns the manual restarts that were requested before the executed one. It drops their overrides, which ended
// when they were replaced.
func earlierManualRestarts(manuals []v1alpha1.ManualRestart, executed *v1alpha1.ManualRestart) (earlier []v1alpha1.ManualRestart) {
	if executed == nil {
		return nil
	}
	for _, m := range manuals {
		if m.RequestedBy != executed.RequestedBy || !m.RequestedAt.Equal(&executed.RequestedAt) {
			m.DropOverrides()
			earlier = append(earlier, m)
		}
	}
	return earlier
}

// recordProceed adds a user's kubectl kick proceed to the record of the restart that it names.
func (t Transition) recordProceed(last *v1alpha1.RestartRecord, after *v1alpha1.KickRequestStatus) {
	drafted := after.CurrentRollout != nil && after.CurrentRollout.Draft != nil // The newest record is then of an earlier restart.
	namesLast := !drafted || t.Restarts
	if t.Proceed != nil && namesLast && !slices.Contains(last.Proceeded, *t.Proceed) {
		last.Proceeded = append(last.Proceeded[max(0, len(last.Proceeded)-maxBypasses+1):], *t.Proceed)
	}
}

package history

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// The defaults of --request-ttl and --history-ttl.
const (
	DefaultRequestTTL = 24 * time.Hour
	DefaultTTL        = 30 * 24 * time.Hour
)

// Retention is what becomes of an ended request.
type Retention int

// The values of Retention.
const (
	Keep Retention = iota
	Delete
	// ClearFailure means that a failed request stays only for its history. It leaves the phase Failed, so that its alert ends.
	ClearFailure
)

// Retain says what becomes of an ended request, and when to check again. A request stays for ttl, and for historyTTL if it has restarted
// its workload. A failure stays while Pods lack its change. Without the failed request, a rollback would lead to a second restart for
// that change.
func (t Transition) Retain(ttl, historyTTL time.Duration) (Retention, time.Time) {
	ended := t.Before.CompletedAt
	switch {
	case ended == nil:
		return Keep, time.Time{}
	case t.Now.Before(ended.Add(ttl)):
		return Keep, ended.Add(ttl)
	case t.Assessment.Situation == assess.Failed:
		return Keep, t.Now.Add(ttl)
	case t.failedUntilScaledToZero():
		return Keep, time.Time{} // Otherwise KICK would choose another canary for the content that has failed.
	case !t.Assessment.Adoption.At.IsZero() && requeststatus.StageOf(t.Before) != requeststatus.Failed:
		return Keep, time.Time{} // Otherwise KICK would adopt the workload again, and trust sources that were created meanwhile.
	case !t.Assessment.Adoption.At.IsZero():
		return ClearFailure, time.Time{}
	case len(t.Before.History) == 0 && t.unrecordedRestart() == nil, !t.Now.Before(ended.Add(historyTTL)):
		return Delete, time.Time{}
	case requeststatus.StageOf(t.Before) == requeststatus.Failed:
		return ClearFailure, time.Time{}
	default:
		return Keep, ended.Add(historyTTL)
	}
}

// failedUntilScaledToZero reports whether the last restart has completed without a Pod that serves, and no restart has served since one
// failed.
func (t Transition) failedUntilScaledToZero() bool {
	records := t.Before.History
	if len(records) == 0 || requeststatus.StageOf(t.Before) == requeststatus.Failed {
		return false
	}
	supersededAtZero := records[0].Result == v1alpha1.ResultSuperseded && t.Rollout.Replicas == 0
	if records[0].Result != v1alpha1.ReasonSucceeded && !supersededAtZero {
		return false
	}
	for i := range records {
		if records[i].Served {
			return false
		}
		if requeststatus.HasFailed(&records[i]) {
			return true
		}
	}
	return false
}

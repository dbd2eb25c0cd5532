package history

import (
	"time"

	"github.com/kick-dev/kick/internal/core/assess"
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
	case !t.Assessment.Adoption.At.IsZero():
		return Keep, time.Time{} // Otherwise KICK would adopt the workload again, and trust sources that were created meanwhile.
	case len(t.Before.History) == 0 && t.unrecordedRestart() == nil, !t.Now.Before(ended.Add(historyTTL)):
		return Delete, time.Time{}
	default:
		return Keep, ended.Add(historyTTL)
	}
}

package history

import (
	"time"

	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/stored"
)

// The defaults of --request-ttl and --history-ttl.
const (
	DefaultRequestTTL = 24 * time.Hour
	DefaultTTL        = 30 * 24 * time.Hour
)

// Fate is what becomes of an ended request.
type Fate int

// The fates.
const (
	Keep Fate = iota
	Delete
	// Acquit means that a failed request stays only for its history. It leaves the phase Failed, so that its alert ends.
	Acquit
)

// Retain says what becomes of an ended request, and when to ask again. A request stays for ttl, and for historyTTL if it has restarted
// its workload. A failure stays while Pods lack its change. Without it, a rollback would lead to a second restart for that change.
func (m Move) Retain(ttl, historyTTL time.Duration) (Fate, time.Time) {
	ended := m.Before.CompletedAt
	switch {
	case ended == nil:
		return Keep, time.Time{}
	case m.Now.Before(ended.Add(ttl)):
		return Keep, ended.Add(ttl)
	case m.Assessment.Situation == assess.Failed:
		return Keep, m.Now.Add(ttl)
	case !m.Assessment.Adoption.At.IsZero() && stored.StageOf(m.Before) != stored.Failed:
		return Keep, time.Time{} // Without it KICK would adopt the workload again, and trust sources that were created meanwhile.
	case !m.Assessment.Adoption.At.IsZero():
		return Acquit, time.Time{}
	case len(m.Before.History) == 0 && m.made() == nil, !m.Now.Before(ended.Add(historyTTL)):
		return Delete, time.Time{}
	case stored.StageOf(m.Before) == stored.Failed:
		return Acquit, time.Time{}
	default:
		return Keep, ended.Add(historyTTL)
	}
}

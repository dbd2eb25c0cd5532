package restarts

import (
	"reflect"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/report"
)

// memory holds all that this process remembers about each workload. Every restart is on record in its request, so a new leader can
// begin with an empty memory. The zero value is ready for use.
type memory struct {
	mu        sync.Mutex
	workloads map[workload.Key]*remembered
}

// remembered is the memory of one workload.
type remembered struct {
	// sighting comes from the watch of workloads.
	sighting facts.Sighting
	// written is the request as KICK last wrote it, until the cache shows that version.
	written *v1alpha1.KickRequest
	notes   notes
	// warned is the checksum of the last warning about annotations, zero for none.
	warned uint32
	// createdWith is the priority of the work for which KICK last created the request.
	createdWith int16
}

// notes are handed from one pass to the next. Nothing but a pass changes them.
type notes struct {
	gathered facts.Notes
	// attempts is nil if there is nothing to remember, as for most workloads of a cluster.
	attempts *attempts
}

func notesOf(gathered facts.Notes, tried attempts) notes {
	if reflect.DeepEqual(tried, attempts{request: tried.request}) {
		return notes{gathered: gathered}
	}
	return notes{gathered: gathered, attempts: &tried}
}

// attempts holds what became of the restarts of one request.
type attempts struct {
	request types.UID
	// decided is the last stamp that this process put on record, and issued the last one that it wrote to the template.
	decided, issued string
	// issuedAt is the time of that write.
	issuedAt time.Time
	denied   assess.Denial
	waits    report.History
}

func (m *memory) recall(key workload.Key) remembered {
	m.mu.Lock()
	defer m.mu.Unlock()
	if known := m.workloads[key]; known != nil {
		return *known
	}
	return remembered{}
}

func (m *memory) update(key workload.Key, change func(*remembered)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.workloads == nil {
		m.workloads = map[workload.Key]*remembered{}
	}
	if m.workloads[key] == nil {
		m.workloads[key] = &remembered{}
	}
	change(m.workloads[key])
}

func (m *memory) forget(key workload.Key) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.workloads, key)
}

// of returns the attempts that still apply to a request. A new request has none. The issued stamp is obsolete once another process
// has put a restart on record.
func (a attempts) of(present *v1alpha1.KickRequest) attempts {
	if a.request != present.UID {
		return attempts{request: present.UID}
	}
	if last := present.Status.CurrentRollout; last != nil && last.Stamp != "" && last.Stamp != a.decided && last.Stamp != a.issued {
		a.issued = ""
	}
	return a
}

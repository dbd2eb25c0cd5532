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

// stateCache holds all that this process remembers about each workload. Every restart is on record in its request, so a new leader can
// begin with an empty memory. The zero value is ready for use.
type stateCache struct {
	mu        sync.Mutex
	workloads map[workload.Key]*workloadState
}

// workloadState is the memory of one workload.
type workloadState struct {
	// watchState comes from the watch of workloads.
	watchState facts.WatchState
	// written is the request as KICK last wrote it, until the cache shows that version.
	written       *v1alpha1.KickRequest
	lastReconcile reconcileState
	// warningChecksum is the checksum of the last warning about annotations, zero for none.
	warningChecksum uint32
	// createPriority is the priority of the work for which KICK last created the request.
	createPriority int16
}

// reconcileState are handed from one pass to the next. Nothing but a pass changes them.
type reconcileState struct {
	cache facts.ReconcileCache
	// attempts is nil if there is nothing to remember, as for most workloads of a cluster.
	attempts *attempts
}

func newReconcileState(gathered facts.ReconcileCache, restartAttempts attempts) reconcileState {
	if reflect.DeepEqual(restartAttempts, attempts{request: restartAttempts.request}) {
		return reconcileState{cache: gathered}
	}
	return reconcileState{cache: gathered, attempts: &restartAttempts}
}

// attempts holds what became of the restarts of one request.
type attempts struct {
	request types.UID
	// decided is the last stamp that this process put on record, and issued the last one that it wrote to the template.
	decided, issued string
	// issuedAt is the time of that write.
	issuedAt time.Time
	denied   assess.Denial
	waits    report.TraceHistory
}

func (m *stateCache) get(key workload.Key) workloadState {
	m.mu.Lock()
	defer m.mu.Unlock()
	if known := m.workloads[key]; known != nil {
		return *known
	}
	return workloadState{}
}

func (m *stateCache) update(key workload.Key, change func(*workloadState)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.workloads == nil {
		m.workloads = map[workload.Key]*workloadState{}
	}
	if m.workloads[key] == nil {
		m.workloads[key] = &workloadState{}
	}
	change(m.workloads[key])
}

func (m *stateCache) forget(key workload.Key) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.workloads, key)
}

// of returns the attempts that still apply to a request. A new request has none. The issued stamp is obsolete once another process
// has put a restart on record.
func (a attempts) of(kickRequest *v1alpha1.KickRequest) attempts {
	if a.request != kickRequest.UID {
		return attempts{request: kickRequest.UID}
	}
	if last := kickRequest.Status.CurrentRollout; last != nil && last.Stamp != "" && last.Stamp != a.decided && last.Stamp != a.issued {
		a.issued = ""
	}
	return a
}

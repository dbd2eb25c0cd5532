package restarts

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/canary"
)

// canaryWaiterDelay collects the steps of a canary, since each follower looks at all its peers.
const canaryWaiterDelay = 500 * time.Millisecond

// canaryWaiters knows which workloads to wake when a canary moves. No decision rests on it. The zero value is ready for use.
type canaryWaiters struct {
	mu sync.Mutex
	// awaited holds the canaries of each waiting workload. It holds nil while the workload decides, when any peer may turn out to be one.
	awaited map[workload.Key][]canary.Peer
	// clusterWide holds the deciding workloads whose canary may be in any namespace.
	clusterWide map[workload.Key]bool
}

// expect notes that a workload is about to choose its canaries.
func (f *canaryWaiters) expect(key workload.Key, clusterWide bool) {
	f.set(key, nil)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.clusterWide[key] = clusterWide
}

// set notes the canaries of a workload.
func (f *canaryWaiters) set(key workload.Key, canaries []canary.Peer) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.awaited == nil {
		f.awaited = map[workload.Key][]canary.Peer{}
		f.clusterWide = map[workload.Key]bool{}
	}
	f.awaited[key] = canaries
}

// remove forgets the canaries of a workload and returns them.
func (f *canaryWaiters) remove(key workload.Key) []canary.Peer {
	f.mu.Lock()
	defer f.mu.Unlock()
	canaries := f.awaited[key]
	delete(f.awaited, key)
	return canaries
}

// waitersToEnqueue ends the pass over a workload, and lists the workloads that may be waiting for it. A workload that still waits for the same
// canaries as before has no news for anybody.
func (f *canaryWaiters) waitersToEnqueue(key workload.Key, before []canary.Peer) (waiting []workload.Key) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.clusterWide, key)
	if f.awaited[key] == nil {
		delete(f.awaited, key)
	} else if slices.Equal(before, f.awaited[key]) {
		return nil
	}
	isThisWorkload := func(c canary.Peer) bool { return c.ID == key.ID() }
	for follower, canaries := range f.awaited {
		mayBePeer := follower.Namespace == key.Namespace || f.clusterWide[follower]
		choosing := canaries == nil && mayBePeer
		if choosing || slices.ContainsFunc(canaries, isThisWorkload) {
			waiting = append(waiting, follower)
		}
	}
	slices.SortFunc(waiting, func(a, b workload.Key) int { return strings.Compare(a.String(), b.String()) })
	return waiting
}

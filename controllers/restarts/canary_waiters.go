package restarts

import (
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/canary"
)

// canaryWaiterDelay batches the status changes of a canary, because each waiting workload reads all its peers when it is reconciled.
const canaryWaiterDelay = 500 * time.Millisecond

// canaryWaiters tracks which workloads to enqueue when the state of a canary changes. No decision depends on it. The zero value is ready
// for use.
type canaryWaiters struct {
	mu sync.Mutex
	// awaited holds the canaries of each waiting workload. The value is nil while the workload is choosing its canaries, because any peer
	// may then turn out to be a canary.
	awaited map[workload.Key][]canary.Peer
	// clusterWide holds the workloads that are choosing their canaries, and may find them in any namespace.
	clusterWide map[workload.Key]bool
}

// expect records that a workload is about to choose its canaries.
func (w *canaryWaiters) expect(key workload.Key, clusterWide bool) {
	w.set(key, nil)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.clusterWide[key] = clusterWide
}

// set records the canaries of a workload.
func (w *canaryWaiters) set(key workload.Key, canaries []canary.Peer) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.awaited == nil {
		w.awaited = map[workload.Key][]canary.Peer{}
		w.clusterWide = map[workload.Key]bool{}
	}
	w.awaited[key] = canaries
}

// remove forgets the canaries of a workload and returns them.
func (w *canaryWaiters) remove(key workload.Key) []canary.Peer {
	w.mu.Lock()
	defer w.mu.Unlock()
	canaries := w.awaited[key]
	delete(w.awaited, key)
	return canaries
}

// waitersToEnqueue is called at the end of a workload's reconcile, and lists the workloads that may be waiting for that workload. It lists
// none if the workload still waits for the same canaries as before, because nothing has changed for the others.
func (w *canaryWaiters) waitersToEnqueue(key workload.Key, before []canary.Peer) []workload.Key {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.clusterWide, key)
	if w.awaited[key] == nil {
		delete(w.awaited, key)
	} else if reflect.DeepEqual(before, w.awaited[key]) {
		return nil
	}
	return w.waitersOfLocked(key.ID())
}

// waitersOf lists the workloads that may be waiting for a canary.
func (w *canaryWaiters) waitersOf(id canary.ID) []workload.Key {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.waitersOfLocked(id)
}

func (w *canaryWaiters) waitersOfLocked(id canary.ID) (waiting []workload.Key) {
	isThisWorkload := func(c canary.Peer) bool { return c.ID == id }
	for waiterKey, canaries := range w.awaited {
		mayBePeer := waiterKey.Namespace == id.Namespace || w.clusterWide[waiterKey]
		choosing := canaries == nil && mayBePeer
		if choosing || slices.ContainsFunc(canaries, isThisWorkload) {
			waiting = append(waiting, waiterKey)
		}
	}
	slices.SortFunc(waiting, func(a, b workload.Key) int { return strings.Compare(a.String(), b.String()) })
	return waiting
}

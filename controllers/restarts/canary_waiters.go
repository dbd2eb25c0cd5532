package restarts

import (
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// canaryWaiterDelay batches the changes of a canary, because each one leads to a reconcile of every waiting workload.
const canaryWaiterDelay = 500 * time.Millisecond

// canaryWaiters tracks which workloads to enqueue when the state of a canary changes. No decision depends on it. The zero value is ready
// for use.
type canaryWaiters struct {
	mu sync.Mutex
	// awaited holds the canaries of each waiting workload.
	awaited  map[workload.Key][]workload.Key
	canaries map[workload.Key]*awaitedCanary
	// changes counts the changes of all canaries, and so serves as a clock.
	changes int
}

type awaitedCanary struct {
	waiters sets.Set[workload.Key]
	// sources are those for whose changes it is or was awaited.
	sources sets.Set[sourceref.Source]
	// state is from the canary's last reconcile, nil if unknown. changedAt is when it last differed from the state before.
	state     *canaryState
	changedAt int
}

// canaryState changes whenever the followers of a workload may come to another result.
type canaryState struct {
	requestVersion, workloadVersion string
	changes                         freshness.Changes
	trials                          canary.Trials
}

// canaryOutcome is what a reconcile means for canaries and their followers. It is empty if the reconcile has ended early.
type canaryOutcome struct {
	awaited []canary.Peer
	state   *canaryState
}

// stateAsCanary leaves out the steps of a rollout that a trial follows. Followers read only that trial.
func (r *reconciliation) stateAsCanary(saved *v1alpha1.KickRequest) *canaryState {
	gathered := &r.gathering.Facts
	state := &canaryState{requestVersion: saved.ResourceVersion, changes: gathered.Changes, trials: gathered.Trials}
	if saved.Status.Phase != v1alpha1.PhaseExecuting || gathered.Rollout.OnDelete {
		state.workloadVersion = r.gathering.Workload.ResourceVersion()
	}
	return state
}

// notifyCanariesAndFollowers ends a reconcile that began at a time of canaryWaiters.now. A canary goes ahead in the queue when it gets its
// first follower, or it could wait behind thousands of them.
func (c *Controller) notifyCanariesAndFollowers(key workload.Key, beganAt int, outcome canaryOutcome) {
	newCanaries, missedChange := c.canaryWaiters.setAwaited(key, outcome.awaited, beganAt)
	c.EnqueueWith(queue.High, 0, newCanaries...)
	if missedChange {
		c.EnqueueWith(queue.Normal, canaryWaiterDelay, key)
	}
	c.wakeFollowers(key, outcome.state)
}

// wakeFollowers enqueues the followers of a workload, unless its state is known and has not changed.
func (c *Controller) wakeFollowers(key workload.Key, state *canaryState) {
	c.EnqueueWith(queue.Normal, canaryWaiterDelay, c.canaryWaiters.setState(key, state)...)
}

// wakeFollowersOfRivals follows the start of a trial. Its workload may have replaced the canaries that are awaited for the source.
func (c *Controller) wakeFollowersOfRivals(namespace string, source sourceref.Source) {
	for _, rival := range c.canaryWaiters.awaitedFor(namespace, source) {
		c.wakeFollowers(rival, nil)
	}
}

func (w *canaryWaiters) awaitedFor(namespace string, source sourceref.Source) (canaries []workload.Key) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for key, known := range w.canaries {
		if key.Namespace == namespace && known.sources.Has(source) {
			canaries = append(canaries, key)
		}
	}
	slices.SortFunc(canaries, workload.Key.Compare)
	return canaries
}

func (w *canaryWaiters) now() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.changes
}

// setAwaited records the canaries of a workload. It returns those that had no follower, and whether one has changed since the given time.
func (w *canaryWaiters) setAwaited(key workload.Key, peers []canary.Peer, since int) (added []workload.Key, changed bool) {
	peers = slices.DeleteFunc(slices.Clone(peers), func(peer canary.Peer) bool { return peer.Name == "" }) // It is only a placeholder.
	var canaries []workload.Key
	for _, peer := range peers {
		canaries = append(canaries, workload.KeyOfID(peer.ID))
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.awaited == nil {
		w.awaited = map[workload.Key][]workload.Key{}
		w.canaries = map[workload.Key]*awaitedCanary{}
	}
	for _, former := range w.awaited[key] {
		if known := w.canaries[former]; known != nil && !slices.Contains(canaries, former) && known.waiters.Delete(key).Len() == 0 {
			delete(w.canaries, former)
		}
	}
	delete(w.awaited, key)
	for i, awaited := range canaries {
		if w.canaries[awaited] == nil {
			w.canaries[awaited] = &awaitedCanary{waiters: sets.New[workload.Key](), sources: sets.New[sourceref.Source]()}
			added = append(added, awaited)
		}
		w.canaries[awaited].waiters.Insert(key)
		w.canaries[awaited].sources.Insert(peers[i].AwaitedFor.Source)
		w.awaited[key] = canaries
		changed = changed || w.canaries[awaited].changedAt > since
	}
	return added, changed
}

// setState records the state of a workload, nil if unknown. It returns the followers that have to decide again.
func (w *canaryWaiters) setState(key workload.Key, state *canaryState) []workload.Key {
	w.mu.Lock()
	defer w.mu.Unlock()
	known := w.canaries[key]
	if known == nil {
		return nil
	}
	if state != nil && reflect.DeepEqual(state, known.state) {
		return nil
	}
	w.changes++
	known.state = state
	known.changedAt = w.changes
	return slices.SortedFunc(maps.Keys(known.waiters), workload.Key.Compare)
}

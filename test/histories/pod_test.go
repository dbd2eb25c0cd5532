package histories

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// gracePeriod is the grace period of every Pod that is deleted.
const gracePeriod = 30 * time.Second

// pod is a Pod, with what its containers have actually read.
type pod struct {
	w        *workload
	name     string
	revision *revision
	uid      types.UID
	// ordinal is the number of a StatefulSet's Pod or of a DaemonSet's node. A ReplicaSet's Pod has the lowest that was free.
	ordinal int
	// node is where the Pod runs, or is going to.
	node *node
	// scheduledAt is when the Pod was scheduled, and startedAt when the kubelet admitted it. Both are zero until then.
	created, scheduledAt, startedAt time.Time
	// A deleted Pod is terminating, and keeps running until it is gone.
	deleted, gone bool
	deletedAt     time.Time
	// readyAt is when ready last changed.
	ready   bool
	readyAt time.Time

	volumes    map[sourceref.Source]content
	containers []*container
	// cached holds the immutable sources that the kubelet keeps for the Pod.
	cached map[sourceref.Source]content
	// published is what the kubelet has last told the API server about the containers. The kubelet replaces the slice as a whole.
	published []containerState

	// syncing is true during a sync. The next sync follows at once if something happened meanwhile, or after the usual time if a
	// periodic sync was due.
	syncing, syncPending, periodicSyncDue bool
	// readyWhenLost is true if the containers were ready when their kubelet last reported.
	readyWhenLost bool
	// probing is true while a failed readiness probe waits for its next try.
	probing bool
	// failedPredecessors counts the Pods in a row that a crash has ended before this one. Nothing in the cluster shows that.
	failedPredecessors int
}

// containerState is the part of a container that a status shows.
type containerState struct {
	name string
	// started and finished are the times of the last run, and lastRun holds the times of the run before.
	started, finished  time.Time
	lastRun            [2]time.Time
	running, completed bool
	restarts           int32
	// waitingReason is the reason of a container that is down.
	waitingReason string
}

// container is the actual state of a container.
type container struct {
	containerState
	isInit  bool // an init container that ends
	sidecar bool
	pulled  bool
	// fragile is true if a defect inOnePod affects the container.
	fragile bool
	// serving is true once the process can serve. A hung process has failed its liveness probe.
	serving, hung bool
	// backOffUntil is when the container may be started again.
	backOffUntil time.Time
	reads        []containerRead
}

// containerRead is what a container has read through one use.
type containerRead struct {
	use use
	content
}

func (p *pod) layout() podLayout { return p.w.layoutOf(p.revision.id) }

// reads returns what the running containers and the finished init containers have read, of the sources that the workload names.
func (p *pod) reads() (reads []containerRead) {
	for _, k := range p.containers {
		for _, r := range k.reads {
			named := r.use.mode != byAPI || r.use.source == p.w.localSource(p.w.spec.extraSource)
			if started := k.running || k.completed; started && named {
				reads = append(reads, r)
			}
		}
	}
	return reads
}

// after runs an event later, unless the Pod is deleted or its node is down by then.
func (p *pod) after(d time.Duration, do func()) {
	p.w.c.after(d, func() {
		if !p.deleted && !p.onLostNode() {
			do()
		}
	})
}

func (w *workload) createPod(r *revision, ordinal int) {
	p := &pod{
		w: w, name: w.key.name + "-" + w.c.nextID(), revision: r, ordinal: ordinal, node: w.nodeFor(ordinal), created: w.c.now,
		cached: map[sourceref.Source]content{},
	}
	p.uid = types.UID(p.name)
	if w.key.kind == v1alpha1.StatefulSet {
		p.name = fmt.Sprint(w.key.name, "-", ordinal)
	}
	if len(r.unreplaced) > 0 {
		p.failedPredecessors = r.unreplaced[0].failedPredecessors + 1
		r.unreplaced = r.unreplaced[1:]
	}
	w.pods = append(w.pods, p)
	p.after(w.timing.schedule, p.bind)
}

// createReplica creates a Pod of a ReplicaSet.
func (w *workload) createReplica(r *revision) {
	taken := make([]bool, len(w.pods)+1)
	for _, p := range podsOf(w.live(), r) {
		if p.ordinal < len(taken) {
			taken[p.ordinal] = true
		}
	}
	w.createPod(r, slices.Index(taken, false))
}

// bind schedules the Pod to its node.
func (p *pod) bind() {
	if p.node.full || !p.scheduledAt.IsZero() {
		return
	}
	p.scheduledAt = p.w.c.now
	p.w.c.logf("%s: Pod %s is scheduled", p.w.key, p.name)
	p.after(kubeletDelay, p.admit)
}

// deletePod starts the termination of a Pod. The API server removes a Pod without a node at once.
func (w *workload) deletePod(p *pod) {
	if p.deleted {
		return
	}
	p.deleted = true
	p.deletedAt = w.c.now
	p.ready = false
	w.c.trace.readinessChanged(p)
	w.c.logf("%s: Pod %s is deleted", w.key, p.name)
	if p.scheduledAt.IsZero() {
		w.c.after(0, p.remove)
		return
	}
	if w.timing.stop > gracePeriod+time.Minute { // KICK assumes that the node is down.
		for _, name := range p.layout().sources() {
			w.c.trace.hazard(name)
		}
	}
	w.c.after(w.timing.stop, func() {
		if !p.onLostNode() && !p.gone {
			p.remove()
		}
	})
}

func (p *pod) remove() {
	w := p.w
	p.gone = true
	w.pods = slices.DeleteFunc(w.pods, func(other *pod) bool { return other == p })
	w.resync()
	w.c.watcher.PodRemoved(p)
}

// outdated reports whether the current spec of the workload replaces the Pod. For a Rollout, only spec.restartAt counts.
func (p *pod) outdated() bool {
	if p.w.isArgoRollout() {
		return p.created.Truncate(time.Second).Before(p.w.restartAt())
	}
	return p.revision.id != p.w.spec.id
}

// setReady changes the readiness, which reaches the API server also during a sync.
func (p *pod) setReady(ready bool) {
	if p.ready != ready {
		p.ready = ready
		p.readyAt = p.w.c.now
		p.w.c.trace.readinessChanged(p)
		p.w.resync()
	}
}

// crash terminates a container. The kubelet restarts the container, without a back-off after its first crash.
func (p *pod) crash(k *container) {
	if !k.running || p.deleted || p.onLostNode() {
		return
	}
	if p.terminate(k); p.gone {
		return
	}
	if k.restarts > 1 {
		k.backOffUntil = p.w.c.now.Add(backOff)
		k.waitingReason = "CrashLoopBackOff"
		p.after(backOff, p.sync)
	}
	p.sync()
}

// hang lets a container fail its liveness probe. The process ignores the signal to stop.
func (p *pod) hang(k *container) {
	if !k.running || k.isInit || p.deleted || p.onLostNode() {
		return
	}
	p.w.c.logf("%s: container %s of %s hangs", p.w.key, k.name, p.name)
	k.hung = true
	p.setReady(false)
	p.sync()
}

// terminate ends the run of a container. The Pod may be gone afterwards.
func (p *pod) terminate(k *container) {
	p.w.c.logf("%s: container %s of %s dies", p.w.key, k.name, p.name)
	k.running = false
	k.serving = false
	k.hung = false
	k.lastRun = [2]time.Time{k.started, p.w.c.now}
	k.restarts++
	p.setReady(false)
	if p.endsWith(k) {
		p.fail()
	}
}

// endsWith reports whether the exit of a container ends the Pod.
func (p *pod) endsWith(k *container) bool {
	return p.revision.id.neverRestarts && !k.isInit && !k.sidecar
}

// fail ends a Pod whose application is not restarted. KICK takes no evidence from a failed Pod, so the model removes it at once.
func (p *pod) fail() {
	p.w.c.logf("%s: Pod %s has failed", p.w.key, p.name)
	p.deleted = true
	p.revision.unreplaced = append(p.revision.unreplaced, p)
	p.remove()
}

// finishTerminations removes the terminating Pods, as a node does that responds again.
func (w *workload) finishTerminations() {
	w.timing.stop = fastTiming.stop
	for _, p := range slices.Clone(w.pods) {
		if p.deleted {
			p.remove()
		}
	}
}

// predates reports whether the Pod uses a source, and was not scheduled clearly after the last change of that source.
func (p *pod) predates(name sourceref.Source) bool {
	older := !p.scheduledAt.IsZero() && p.scheduledAt.Before(p.w.c.changedAt(name).Add(time.Second))
	return older && slices.Contains(p.w.uses().sources(), name)
}

package simulator

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// gracePeriod is the grace period of every Pod that is deleted.
const gracePeriod = 30 * time.Second

// Pod is a Pod, with what its containers have actually read.
type Pod struct {
	Workload *Workload
	Name     string
	Revision *revision
	uid      types.UID
	// Ordinal is the number of a StatefulSet's Pod or of a DaemonSet's node. A ReplicaSet's Pod has the lowest that was free.
	Ordinal int
	// Node is where the Pod runs, or is going to.
	Node *Node
	// ScheduledAt is when the Pod was scheduled, and startedAt when the kubelet admitted it. Both are zero until then.
	created, ScheduledAt, startedAt time.Time
	// A deleted Pod is terminating, and keeps running until it is gone.
	Deleted, gone bool
	deletedAt     time.Time
	// readyAt is when ready last changed.
	Ready   bool
	readyAt time.Time

	volumes    map[sourceref.Source]content
	Containers []*Container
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
	// failedPredecessors counts the Pods in a row that a crash has ended before this one.
	failedPredecessors int
	// predecessor is the last of those Pods, if a ReplicaSet has kept it. The garbage collector has removed the earlier ones.
	predecessor *corev1.Pod
}

// containerState is the part of a container that a status shows.
type containerState struct {
	name string
	// started and finished are the times of the last run, and lastRun holds the times of the run before.
	started, finished  time.Time
	lastRun            [2]time.Time
	running, completed bool
	Restarts           int32
	// waitingReason is the reason of a container that is down.
	waitingReason string
}

// Container is the actual state of a container.
type Container struct {
	containerState
	isInit  bool // an init container that ends
	sidecar bool
	pulled  bool
	// fragile is true if a defect InOnePod affects the container.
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

func (p *Pod) layout() podLayout { return p.Workload.layoutOf(p.Revision.ID) }

// reads returns what the running containers and the finished init containers have read, of the sources that the workload names.
func (p *Pod) reads() (reads []containerRead) {
	for _, k := range p.Containers {
		for _, r := range k.reads {
			named := r.use.mode != byAPI || r.use.source == p.Workload.LocalSource(p.Workload.Spec.ExtraSource)
			if started := k.running || k.completed; started && named {
				reads = append(reads, r)
			}
		}
	}
	return reads
}

// after runs an event later, unless the Pod is deleted or its node is down by then.
func (p *Pod) after(d time.Duration, do func()) {
	p.Workload.Cluster.After(d, func() {
		if !p.Deleted && !p.OnLostNode() {
			do()
		}
	})
}

func (w *Workload) createPod(r *revision, ordinal int) {
	p := &Pod{
		Workload: w, Name: w.Key.Name + "-" + w.Cluster.NextID(), Revision: r, Ordinal: ordinal, Node: w.NodeFor(ordinal),
		created: w.Cluster.Now, cached: map[sourceref.Source]content{},
	}
	p.uid = types.UID(p.Name)
	if w.Key.Kind == v1alpha1.StatefulSet {
		p.Name = fmt.Sprint(w.Key.Name, "-", ordinal)
	}
	if len(r.unreplaced) > 0 {
		p.failedPredecessors = r.unreplaced[0].failedPredecessors + 1
		if p.identity() == "" {
			p.predecessor = r.unreplaced[0].failedObject()
		}
		r.unreplaced = r.unreplaced[1:]
	}
	w.Pods = append(w.Pods, p)
	p.after(w.Timing.Schedule, p.bind)
}

// createReplica creates a Pod of a ReplicaSet.
func (w *Workload) createReplica(r *revision) {
	taken := make([]bool, len(w.Pods)+1)
	for _, p := range podsOf(w.Live(), r) {
		if p.Ordinal < len(taken) {
			taken[p.Ordinal] = true
		}
	}
	w.createPod(r, slices.Index(taken, false))
}

// bind schedules the Pod to its node.
func (p *Pod) bind() {
	if p.Node.Full || !p.ScheduledAt.IsZero() {
		return
	}
	p.ScheduledAt = p.Workload.Cluster.Now
	p.Workload.Cluster.Logf("%s: Pod %s is scheduled", p.Workload.Key, p.Name)
	p.after(kubeletDelay, p.admit)
}

// DeletePod starts the termination of a Pod. The API server removes a Pod without a node at once.
func (w *Workload) DeletePod(p *Pod) {
	if p.Deleted {
		return
	}
	p.Deleted = true
	p.deletedAt = w.Cluster.Now
	p.Ready = false
	w.Cluster.Trace.readinessChanged(p)
	w.Cluster.Logf("%s: Pod %s is deleted", w.Key, p.Name)
	if p.ScheduledAt.IsZero() {
		w.Cluster.After(0, p.remove)
		return
	}
	if w.Timing.Stop > gracePeriod+time.Minute { // KICK assumes that the node is down.
		for _, name := range p.layout().Sources() {
			w.Cluster.Trace.Hazard(name)
		}
	}
	w.Cluster.After(w.Timing.Stop, func() {
		if !p.OnLostNode() && !p.gone {
			p.remove()
		}
	})
}

func (p *Pod) remove() {
	w := p.Workload
	p.gone = true
	w.Pods = slices.DeleteFunc(w.Pods, func(other *Pod) bool { return other == p })
	w.Resync()
	w.Cluster.watcher.PodRemoved(p)
}

// Outdated reports whether the current spec of the workload replaces the Pod. For a Rollout, only spec.restartAt counts.
func (p *Pod) Outdated() bool {
	if p.Workload.IsArgoRollout() {
		return p.created.Truncate(time.Second).Before(p.Workload.restartAt())
	}
	return p.Revision.ID != p.Workload.Spec.ID
}

// SetReady changes the readiness, which reaches the API server also during a sync.
func (p *Pod) SetReady(ready bool) {
	if p.Ready != ready {
		p.Ready = ready
		p.readyAt = p.Workload.Cluster.Now
		p.Workload.Cluster.Trace.readinessChanged(p)
		p.Workload.Resync()
	}
}

// terminate ends the run of a container. The Pod may be gone afterwards.
func (p *Pod) terminate(k *Container) {
	p.Workload.Cluster.Logf("%s: container %s of %s dies", p.Workload.Key, k.name, p.Name)
	k.running = false
	k.serving = false
	k.hung = false
	k.lastRun = [2]time.Time{k.started, p.Workload.Cluster.Now}
	k.Restarts++
	p.SetReady(false)
	if p.endsWith(k) {
		p.fail()
	}
}

// endsWith reports whether the exit of a container ends the Pod.
func (p *Pod) endsWith(k *Container) bool {
	return p.Revision.ID.NeverRestarts && !k.isInit && !k.sidecar
}

// fail ends a Pod whose application is not restarted. From then on, it exists only as the predecessor of another Pod.
func (p *Pod) fail() {
	p.Workload.Cluster.Logf("%s: Pod %s has failed", p.Workload.Key, p.Name)
	p.Deleted = true
	p.Revision.unreplaced = append(p.Revision.unreplaced, p)
	p.remove()
	if p.identity() == "" {
		p.Workload.Cluster.After(time.Minute, p.abandon)
	}
}

// abandon is for a failed Pod that a running controller has not replaced, because its ReplicaSet was scaled down. The Pod stays, and the
// Pods of a later scale-up are not its successors.
func (p *Pod) abandon() {
	if r := p.Revision; !p.Workload.ControllerDown && slices.Contains(r.unreplaced, p) {
		r.unreplaced = slices.DeleteFunc(r.unreplaced, func(other *Pod) bool { return other == p })
		r.abandoned = append(r.abandoned, p)
	}
}

// FinishTerminations removes the terminating Pods, as a node does that responds again.
func (w *Workload) FinishTerminations() {
	w.Timing.Stop = FastTiming.Stop
	for _, p := range slices.Clone(w.Pods) {
		if p.Deleted {
			p.remove()
		}
	}
}

// Predates reports whether the Pod uses a source, and was not scheduled clearly after the last change of that source.
func (p *Pod) Predates(name sourceref.Source) bool {
	older := !p.ScheduledAt.IsZero() && p.ScheduledAt.Before(p.Workload.Cluster.ChangedAt(name).Add(time.Second))
	return older && slices.Contains(p.Workload.Sources(), name)
}

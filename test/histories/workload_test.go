package histories

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// progressDeadline is the API's default for Deployments.
const progressDeadline = 10 * time.Minute

type workloadKey struct {
	kind v1alpha1.WorkloadKind
	name string
}

func (k workloadKey) String() string { return string(k.kind) + "/" + k.name }

func keyOf(key workloads.Key) workloadKey { return workloadKey{key.Kind, key.Name} }

func (k workloadKey) queued() workloads.Key {
	return workloads.Key{Namespace: namespace, Kind: k.kind, Name: k.name}
}

// workload is a Deployment, StatefulSet or DaemonSet with all that belongs to it.
type workload struct {
	c          *cluster
	key        workloadKey
	uid        types.UID
	generation int64
	created    time.Time
	labels     map[string]string
	spec       workloadSpec
	pace       pace
	status     workloadStatus
	revisions  []*revision
	pods       []*pod
	syncing    bool
	// noted are the replicas that the controller of a Deployment has scaled its ReplicaSets for.
	noted int32
	// past holds the recent states of the Pods, and unkept is true if the Pods have changed since.
	// lists counts the lists from the cache.
	past   []pastPods
	unkept bool
	lists  int

	// What only the truth knows.
	changedAt   time.Time // of the template
	movedAt     time.Time
	completed   bool // the present template was rolled out once
	completedAt time.Time
	lostAt      time.Time // when a Pod or a container last died
	// steps holds the best counts of the present rollout. At steppedAt a new Pod last improved them, and at shrunkAt an old Pod.
	// leftAt is when an old Pod was last shutting down within its grace period.
	steps                       rollout.Progress
	steppedAt, shrunkAt, leftAt time.Time
	bornFresh                   bool // after all its sources were observed, and nothing has happened since
	kicks                       kicks
}

type workloadSpec struct {
	id        templateID
	replicas  int32 // of a DaemonSet: the number of nodes
	paused    bool
	onDelete  bool
	partition int32
}

// pace is how fast things go.
type pace struct {
	// controller is the delay of the workload controller, pull the time for an image, and initial the run of an init container.
	// boot is the time from start to readiness.
	controller, pull, initial, boot time.Duration
	// refresh is how long the kubelet takes to look after a Pod again for which it has nothing else to do.
	refresh time.Duration
	// stop is how long a Pod shuts down. It is more than its grace on a node that does not answer.
	stop time.Duration
	// stuck Pods do not get ready.
	stuck bool
}

// workloadStatus is what the workload controller has written last.
type workloadStatus struct {
	observed                             int64
	desired, replicas, updated           int32
	ready                                int32
	terminating, misscheduled            int32
	revisionNumber                       int64
	currentRevision, updateRevision      string
	currentReplicas, progressingRevision int64
	// failedAt is when the controller gave up on failedRevision. Both stay until another rollout makes progress.
	failedAt       time.Time
	failedRevision string
}

// revision is a ReplicaSet or a ControllerRevision.
type revision struct {
	name      string
	id        templateID
	template  corev1.PodTemplateSpec
	createdAt time.Time
	number    int64
}

// create makes a workload.
func (c *cluster) create(key workloadKey, spec workloadSpec, pace pace) *workload {
	w := &workload{
		c: c, key: key, uid: types.UID(c.id()), generation: 1, created: c.second(), labels: map[string]string{"app": "web"},
		spec: spec, pace: pace, changedAt: c.now,
	}
	c.workloads[key] = w
	c.judge.tell("%s is created as %+v", key, spec)
	if _, owned := c.owners[key]; !owned {
		c.reconcile(key, inSync)
	}
	w.bornFresh = c.judge.observed(w)
	w.moved()
	w.resync()
	return w
}

// destroy deletes a workload; its Pods, revisions and request go with it.
func (c *cluster) destroy(w *workload) {
	for _, p := range w.pods {
		p.deleted = true
	}
	c.orphan(w)
}

// orphan deletes a workload and leaves its Pods.
func (c *cluster) orphan(w *workload) {
	delete(c.workloads, w.key)
	c.judge.tell("%s is deleted", w.key)
	c.drop(address{string(w.key.kind), w.key.name})
	c.collectGarbage()
}

// takeOver adopts the Pods and revisions of a deleted workload.
func (w *workload) takeOver(former *workload) {
	w.pods, w.revisions, w.unkept = former.pods, former.revisions, true
	for _, p := range w.pods {
		p.w = w
	}
	former.pods = nil
	w.resync()
}

// inherits reports whether the workload has adopted older Pods.
func (w *workload) inherits() bool {
	return w != nil && slices.ContainsFunc(w.pods, func(p *pod) bool { return p.created.Before(w.created) })
}

// respec changes the spec as an API request does.
func (w *workload) respec(change func(*workloadSpec)) {
	before := w.spec
	change(&w.spec)
	if w.spec == before {
		return
	}
	w.c.judge.tell("%s is %+v", w.key, w.spec)
	if w.key.kind != v1alpha1.DaemonSet || before.id != w.spec.id || before.onDelete != w.spec.onDelete {
		w.generation++
	}
	if before.id != w.spec.id {
		w.changedAt, w.completed = w.c.now, false
		w.steppedAt, w.steps = w.c.now, w.progress()
		w.kicks.removed = w.kicks.removed || w.spec.id.stamp != w.kicks.value
	}
	w.moved()
	w.resync()
}

// moved stores the present state of the workload, unless it was deleted.
func (w *workload) moved() {
	if w.c.workloads[w.key] == w {
		w.c.specAt[w.c.put(w.object())], w.movedAt = w.spec, w.c.now
	}
}

// writeStatus counts the Pods, and tells the watchers if something has changed.
func (w *workload) writeStatus(present *revision) {
	live := w.live()
	status := w.status
	status.observed = w.generation
	status.desired, status.replicas = w.spec.replicas, int32(len(live))
	if w.key.kind == v1alpha1.StatefulSet {
		status.replicas = int32(len(w.pods)) // Those that are being deleted count, too.
	}
	fresh := of(live, present)
	status.updated, status.ready = int32(len(fresh)), int32(countReady(live))
	status.terminating, status.misscheduled = 0, 0
	for _, p := range w.pods {
		if p.deleted && w.key.kind == v1alpha1.Deployment && w.c.countsTerminating {
			status.terminating++
		}
		if p.ordinal >= int(w.spec.replicas) && w.key.kind == v1alpha1.DaemonSet {
			status.misscheduled++
		}
	}
	status.currentReplicas = 0
	for _, p := range live {
		if p.revision.name == status.currentRevision {
			status.currentReplicas++
		}
	}
	if status.updated > w.status.updated || status.ready > w.status.ready {
		status.failedAt = time.Time{}
	}
	w.step()
	if present != nil && w.rolledOut(live, fresh) {
		if !w.completed {
			w.completedAt = w.c.now
		}
		w.completed, status.failedAt = true, time.Time{}
	}
	if status != w.status {
		w.status = status
		w.c.judge.tell("%s: %d of %d, %d updated, %d ready, complete %v",
			w.key, status.replicas, status.desired, status.updated, status.ready, w.completed)
		w.moved()
	}
}

func (w *workload) progress() rollout.Progress {
	live := w.live()
	fresh := of(live, w.revisionOf(w.spec.id))
	return rollout.Progress{Replaced: int32(len(fresh)), Available: int32(countReady(fresh)), Remaining: int32(len(live) - len(fresh))}
}

// step notes the progress of the rollout.
func (w *workload) step() {
	now := w.progress()
	if now.Replaced > w.steps.Replaced || now.Available > w.steps.Available {
		w.steppedAt = w.c.now
	}
	if now.Remaining < w.steps.Remaining {
		w.shrunkAt = w.c.now
	}
	if w.leavesAfter(w.c.now) {
		w.leftAt = w.c.now
	}
	w.steps = w.steps.Furthest(now)
}

// leavesAfter reports whether an old Pod is shutting down, with a grace period that ends after the given time.
func (w *workload) leavesAfter(at time.Time) bool {
	return slices.ContainsFunc(w.pods, func(p *pod) bool {
		return p.deleted && p.revision.id != w.spec.id && p.deletedAt.Add(grace).After(at)
	})
}

// rolledOut is the truth about the rollout of the present template.
func (w *workload) rolledOut(live, fresh []*pod) bool {
	if w.spec.onDelete {
		return true
	}
	return len(live) == int(w.spec.replicas) && len(fresh) >= int(w.spec.replicas-w.spec.partition) && countReady(fresh) == len(fresh)
}

// live are the Pods that are not being deleted.
func (w *workload) live() []*pod {
	var live []*pod
	for _, p := range w.pods {
		if !p.deleted {
			live = append(live, p)
		}
	}
	return live
}

func of(pods []*pod, r *revision) []*pod {
	var found []*pod
	for _, p := range pods {
		if p.revision == r {
			found = append(found, p)
		}
	}
	return found
}

func countReady(pods []*pod) int {
	n := 0
	for _, p := range pods {
		if p.ready {
			n++
		}
	}
	return n
}

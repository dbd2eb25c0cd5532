package histories

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// progressDeadline is the API's default for Deployments.
const progressDeadline = 10 * time.Minute

type workloadKey struct {
	kind v1alpha1.WorkloadKind
	name string
}

func (k workloadKey) String() string { return string(k.kind) + "/" + k.name }

func keyOf(key workloads.Key) workloadKey { return workloadKey{key.Kind, key.Name} }

func (k workloadKey) queueKey() workloads.Key {
	return workloads.Key{Namespace: k.namespace(), Kind: k.kind, Name: k.name}
}

// workload is a Deployment, StatefulSet, DaemonSet or Argo Rollout with everything that belongs to it.
type workload struct {
	c          *cluster
	key        workloadKey
	uid        types.UID
	generation int64
	created    time.Time
	labels     map[string]string
	spec       workloadSpec
	timing     timing
	status     workloadStatus
	argo       argoStatus
	revisions  []*revision
	pods       []*pod
	syncing    bool
	// redirected is the value of the annotation of a redirected restart, or "".
	redirected string
	// scaledReplicas are the replicas that the controller of a Deployment has scaled its ReplicaSets for.
	scaledReplicas int32
	// server is the workload that has to accept the password of a new Pod, nil for none.
	server *workload
	// parallel is the podManagementPolicy of a StatefulSet.
	parallel bool

	// The actual state, which the API does not show.
	templateChangedAt time.Time // when the template last changed
	specChangedAt     time.Time
	storedAt          time.Time
	completed         bool // the current template was rolled out once
	completedAt       time.Time
	podChangedAt      time.Time // when something last happened to a Pod
	syncedAt          time.Time // when the controller last counted the Pods
	deletedPods       []*pod    // all Pods that were deleted
	// bestProgress holds the best counts of the current rollout. At progressedAt a new Pod last improved them, and at oldPodRemovedAt an old
	// Pod. terminatingAt is when an old Pod was last terminating within its grace period.
	bestProgress                                 rollout.Progress
	progressedAt, oldPodRemovedAt, terminatingAt time.Time
	expectNoRequest                              bool // created after KICK read all its sources, and nothing has happened since
	// mostAvailableAt is when the number of available new Pods last reached a new high, and setbackAt when it then fell.
	mostAvailableAt, setbackAt time.Time
	// leftAt is when the workload last left each of its templates.
	leftAt map[templateID]time.Time
	// deployedAt is when a team last gave the workload a new image.
	deployedAt time.Time
	// waitExplainedAt is when the request last named a true cause for a long wait.
	waitExplainedAt time.Time
	unreleased      map[sourceref.Source]unreleasedChange
	restartState
}

// snapshot is the actual state of a workload at one of its versions. A manager that has read the version can know no more.
type snapshot struct {
	spec        workloadSpec
	uses        uses
	lastRestart restartRecord
	// syncedAt is when the controller had last counted the Pods, and progressedAt when a new Pod had last advanced the rollout.
	syncedAt, progressedAt           time.Time
	fullyAvailable, deadlineExceeded bool
	// desired is the number of replicas that the controller has last worked with.
	desired int32
}

func (w *workload) snapshot() snapshot {
	return snapshot{w.spec, w.uses(), w.lastRestart, w.syncedAt, w.progressedAt, w.fullyAvailable(), w.deadlineExceeded(), w.status.desired}
}

type workloadSpec struct {
	id        templateID
	replicas  int32 // of a DaemonSet: the number of nodes
	paused    bool
	onDelete  bool
	partition int32
	// extraSource is the source that the annotation kick.dev/extra-sources names, zero for none.
	extraSource sourceref.Source
}

// timing says how long each step of a workload and its Pods takes.
type timing struct {
	// controller is the delay of the workload controller, pull the time for an image, and initContainer the run of an init container. startup
	// is the time from start to readiness.
	controller, pull, initContainer, startup time.Duration
	// schedule is how long a Pod has no node. create is the time from resolving the environment to the start of the container.
	schedule, create time.Duration
	// postStart is how long a postStart hook runs, and kill the grace period of a hung container.
	postStart, kill time.Duration
	// refresh is the interval of the kubelet's periodic sync.
	refresh time.Duration
	// stop is how long a Pod takes to terminate. It exceeds the grace period on a node that does not respond.
	stop time.Duration
	// stuck keeps Pods from becoming ready.
	stuck bool
}

// workloadStatus is what the workload controller has written last.
type workloadStatus struct {
	observedGeneration                   int64
	desired, replicas, updated           int32
	ready                                int32
	terminating, misscheduled            int32
	revisionNumber                       int64
	currentRevision, updateRevision      string
	currentReplicas, progressingRevision int64
	// failedAt is when the controller reported failedRevision as failed. Both stay until another rollout makes progress.
	failedAt       time.Time
	failedRevision string
	// replicaSets summarizes the release and the ReplicaSets of a Rollout.
	replicaSets string
}

// revision is a ReplicaSet or a ControllerRevision.
type revision struct {
	name      string
	id        templateID
	template  corev1.PodTemplateSpec
	createdAt time.Time
	number    int64
	// replicas and ready count the Pods of a Rollout's ReplicaSet.
	replicas, ready int32
}

// create creates a workload.
func (c *cluster) create(key workloadKey, spec workloadSpec, timing timing) *workload {
	w := &workload{
		c: c, key: key, uid: types.UID(c.id()), generation: 1, created: c.second(), labels: map[string]string{"app": "web"},
		spec: spec, timing: timing, templateChangedAt: c.now, specChangedAt: c.now,
	}
	c.workloads[key] = w
	c.oracle.logf("%s is created as %+v", key, spec)
	if _, owned := c.owners[key]; !owned {
		c.setFluxState(key, inSync)
	}
	w.expectNoRequest = c.oracle.sourcesRecordedBefore(w)
	w.store()
	w.resync()
	return w
}

// deleteWorkload deletes a workload; its Pods, revisions and request go with it.
func (c *cluster) deleteWorkload(w *workload) {
	for _, p := range w.pods {
		p.deleted = true
		p.gone = true
	}
	c.orphan(w)
}

// orphan deletes a workload and leaves its Pods.
func (c *cluster) orphan(w *workload) {
	delete(c.workloads, w.key)
	c.oracle.logf("%s is deleted", w.key)
	c.noteEvent(0) // Other workloads may have waited for this one.
	c.deleteObject(address{string(w.key.kind), w.key.name})
	c.collectGarbage()
}

// adoptPods adopts the Pods and revisions of a deleted workload.
func (w *workload) adoptPods(previous *workload) {
	w.lastFreshCheck = previous.lastFreshCheck // KICK finds the same in the same Pods, and needs no request for that.
	w.pods = previous.pods
	w.revisions = previous.revisions
	w.argo.starts = previous.argo.starts // The ReplicaSets still show when their releases began.
	for _, p := range w.pods {
		p.w = w
	}
	previous.pods = nil
	w.resync()
}

// hasAdoptedPods reports whether the workload has adopted older Pods.
func (w *workload) hasAdoptedPods() bool {
	return w != nil && slices.ContainsFunc(w.pods, func(p *pod) bool { return p.created.Before(w.created) })
}

// updateSpec changes the spec as an API request does.
func (w *workload) updateSpec(change func(*workloadSpec)) {
	before := w.spec
	change(&w.spec)
	if w.spec == before {
		return
	}
	w.c.oracle.logf("%s is %+v", w.key, w.spec)
	w.specChangedAt = w.c.now
	if w.key.kind != v1alpha1.DaemonSet || before.id != w.spec.id || before.onDelete != w.spec.onDelete {
		w.generation++
	}
	if before.id != w.spec.id {
		if w.leftAt == nil {
			w.leftAt = map[templateID]time.Time{}
		}
		w.leftAt[before.id] = w.c.now
		w.templateChangedAt = w.c.now
		w.completed = false
		if !w.isArgoRollout() || before.id.stamp != w.spec.id.stamp { // A release is not progress of a restart by eviction.
			w.progressedAt = w.c.now
			w.bestProgress = w.progress()
		}
		if w.lastRestart.stamp != "" && !w.lastRestart.removed() && w.spec.id.stamp != w.lastRestart.stamp {
			w.lastRestart.removedAt = w.c.now
		}
	}
	w.store()
	w.noteIdenticalStamp()
	w.resync()
}

// store writes the current state of the workload to the API server, unless the workload was deleted.
func (w *workload) store() {
	if w.c.workloads[w.key] == w {
		w.c.stateAt[w.c.put(w.object())] = w.snapshot()
		w.storedAt = w.c.now
	}
}
